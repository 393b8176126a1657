package record

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// MaxLostFiles limits PowerLoss.Files.
const MaxLostFiles = 50

// PowerLoss says what a power loss took from the disk of a simulated machine.
type PowerLoss struct {
	Peer string        `json:"peer"`
	At   time.Duration `json:"at_ns"`
	// Count is the number of files that it changed. Files may have only some of them. Those that were
	// read afterwards come last, in the order of the reads.
	Count int        `json:"count"`
	Files []LostFile `json:"files"`
}

// LostFile is a file or directory that a power loss has changed.
type LostFile struct {
	// Path is relative if it is in the peer's directory.
	Path string `json:"path"`
	// Undone is the change of the name that was undone: "creation", "removal", "replacement" or "".
	Undone string `json:"undone,omitempty"`
	// Bytes is how many of the file's bytes are gone or differ.
	Bytes      int64 `json:"lost_bytes"`
	SizeBefore int64 `json:"size_before"`
	SizeAfter  int64 `json:"size_after"`
	// Read is when a program next opened it for reading, or looked for its undone name. It may be 0.
	Read time.Duration `json:"read_ns,omitempty"`
}

// LostRead says that a program has read a file of the power loss at LostAt.
type LostRead struct {
	Peer   string
	LostAt time.Duration
	File   LostFile
}

// String says what the power loss did, such as "took 3 of 10 bytes from log".
func (f LostFile) String() string {
	size := phrase.Counted(int(f.SizeBefore), "byte")
	text := fmt.Sprintf("took %d of %s from %s", f.Bytes, size, f.Path)
	switch {
	case f.Undone != "" && f.SizeBefore > 0:
		text = fmt.Sprintf("undid the %s of %s (%s)", f.Undone, f.Path, size)
	case f.Undone != "":
		text = fmt.Sprintf("undid the %s of %s", f.Undone, f.Path)
	case f.Bytes == 0:
		text = fmt.Sprintf("undid the truncation of %s to %s", f.Path, size)
	case f.Bytes > f.SizeBefore-f.SizeAfter: // it has not only lost its end
		text += ", and left zeros or old data"
	}
	switch {
	case f.Read == 0:
		return text
	case f.Undone != "":
		return text + "; looked up at " + Seconds(f.Read)
	}
	return text + "; read at " + Seconds(f.Read)
}

func (r *Run) addLostRead(read LostRead) {
	for i, p := range slices.Backward(r.PowerLosses) {
		if p.Peer == read.Peer && p.At == read.LostAt {
			// Earlier copies of the run share the old slice.
			files := slices.DeleteFunc(slices.Clone(p.Files), func(f LostFile) bool { return f.Path == read.File.Path })
			files = append(files, read.File)
			r.PowerLosses[i].Files = files[max(0, len(files)-MaxLostFiles):]
			return
		}
	}
}

// LostAndRead describes a few files that power losses had changed before a failure, and that were
// read afterwards. For a lost value, it prefers the first power losses that can have taken it.
// Otherwise, it prefers the latest reads. No peers means all.
func (r *Run) LostAndRead(failure Explanation, peers []string) []string {
	const most = 3
	from, to := failure.Moment, failure.Moment
	if e := failure.Evidence; e != nil && e.Loss != nil {
		from = e.Loss.From
		if e.Loss.Seen {
			to = e.Loss.To
		}
	}
	var during, before []LostRead
	for _, p := range r.PowerLosses {
		if p.At > to || len(peers) > 0 && !slices.Contains(peers, p.Peer) {
			continue
		}
		for _, f := range slices.Backward(p.Files) {
			switch {
			case f.Read == 0:
			case p.At >= from:
				during = append(during, LostRead{p.Peer, p.At, f})
			default:
				before = append(before, LostRead{p.Peer, p.At, f})
			}
		}
	}
	slices.SortStableFunc(before, func(a, b LostRead) int { return cmp.Compare(b.File.Read, a.File.Read) })
	var reads []LostRead
	losses := map[[2]string]int{} // by peer and path
	for _, read := range slices.Concat(during, before) {
		key := [2]string{read.Peer, read.File.Path}
		losses[key]++
		if losses[key] == 1 {
			reads = append(reads, read)
		}
	}
	var lines []string
	for _, read := range reads[:min(len(reads), most)] {
		line := fmt.Sprintf("%s: power loss at %s %s", read.Peer, Seconds(read.LostAt), read.File)
		if others := losses[[2]string{read.Peer, read.File.Path}] - 1; others > 0 {
			line += "; " + phrase.Counted(others, "other power cut") + " changed it too"
		}
		lines = append(lines, line)
	}
	if more := len(reads) - most; more > 0 {
		lines = append(lines, "and "+phrase.Counted(more, "more file")+", which --report lists")
	}
	return lines
}
