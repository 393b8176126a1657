package maelstrom

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// The names in a store are those of Maelstrom.
const (
	storeDir    = "store"
	storeLatest = "latest"
	storeTime   = "20060102T150405.000Z0700" // the name of a run's directory
	fileResults = "results.edn"
	fileHistory = "history.txt"
	nodeLogs    = "node-logs"
	// copyMark is a marker file that shows that "latest" is our copy of a run, so the next run may
	// replace it.
	copyMark = ".copy"
)

// store saves runs in ROOT/WORKLOAD/TIME, one run at a time. It prints its errors as notes, and
// never fails a run.
type store struct {
	root string
	say  func(format string, args ...any)

	runDir    string // of the current run; empty if it is not saved
	linked    bool   // whether "latest" is a link to runDir
	undecided bool   // whether the workload of the latest run had no verdict
}

// savedRuns returns the paths that --files must leave out. That is the whole store, unless the
// project has files of its own there, such as a package named "store".
func savedRuns(root string) (paths []string) {
	ours := slices.Concat(workload.Names(), []string{storeLatest})
	entries, _ := os.ReadDir(root) // it is missing before the first run
	for _, e := range entries {
		if slices.Contains(ours, e.Name()) {
			paths = append(paths, filepath.Join(root, e.Name()))
		}
	}
	if len(paths) == len(entries) {
		return []string{root}
	}
	return paths
}

// Begin creates the directory of a run. It returns the directory for the logs of the nodes, or "".
func (s *store) Begin(name string, nodes []string, now time.Time) (logs string) {
	dir, err := newRunDir(filepath.Join(s.root, name), now)
	logs = filepath.Join(dir, nodeLogs)
	if err == nil {
		err = os.Mkdir(logs, 0o750)
	}
	// Create the log files now. An error here only means that the run is not saved, but during the
	// run it would end the run.
	for i := 0; err == nil && i < len(nodes); i++ {
		err = os.WriteFile(filepath.Join(logs, nodes[i]+".log"), nil, 0o600)
	}
	if err != nil {
		s.runDir = ""
		s.say("note: cannot save this run in %s: %v", s.root, atomicfile.Reason(err))
		return ""
	}
	// Link before the run. Otherwise, if the run is killed, scripts would read an older result.
	s.runDir = dir
	s.linked = s.removeLatest() == nil && os.Symlink(filepath.Join(name, filepath.Base(dir)), s.latest()) == nil
	return logs
}

// newRunDir creates a directory that is named after a time, and that no other run has.
func newRunDir(parent string, now time.Time) (string, error) {
	if err := os.MkdirAll(parent, 0o750); err != nil {
		return "", err
	}
	for ; ; now = now.Add(time.Millisecond) {
		dir := filepath.Join(parent, now.Format(storeTime))
		if err := os.Mkdir(dir, 0o750); !errors.Is(err, fs.ErrExist) {
			return dir, err
		}
	}
}

func (s *store) latest() string { return filepath.Join(s.root, storeLatest) }

// removeLatest removes "latest" if it is a link, or a copy that a run has made.
func (s *store) removeLatest() error {
	info, err := os.Lstat(s.latest())
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode()&fs.ModeSymlink != 0:
		return os.Remove(s.latest())
	}
	if _, err := os.Stat(filepath.Join(s.latest(), copyMark)); err != nil {
		return errors.New("not a symlink; remove it")
	}
	return os.RemoveAll(s.latest())
}

// copyLatest makes "latest" a copy of the run's directory, for file systems without links.
func (s *store) copyLatest() error {
	if err := s.removeLatest(); err != nil {
		return err
	}
	if err := os.Mkdir(s.latest(), 0o750); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(s.latest(), copyMark), nil, 0o600); err != nil {
		return err
	}
	return os.CopyFS(s.latest(), os.DirFS(s.runDir))
}

// verdictLines are the last lines of Maelstrom's output. Scripts search for them.
var verdictLines = map[record.Result]string{
	record.CheckPassed:   "Everything looks good!",
	record.CheckViolated: "Analysis invalid!",
	record.Undecided:     "Errors occurred during analysis, but no anomalies found.",
}

// verdictLine returns the verdict in words.
func (r *runResults) verdictLine() string {
	for _, w := range r.step.Warnings {
		if w.Topic == workload.NeverAnswered && r.verdict == record.CheckPassed {
			return "No anomalies found, but some nodes never answered."
		}
	}
	return verdictLines[r.verdict]
}

// End saves a run, and prints its verdict in the words of Maelstrom. runnerErr is the error that
// kept the run from starting or finishing, or nil.
func (s *store) End(out io.Writer, run *record.Run, runnerErr error) {
	r := resultsOf(run, runnerErr)
	s.undecided = r.finished && r.verdict == record.Undecided
	if s.runDir != "" && s.save(r) {
		_, _ = fmt.Fprintln(out, "results:", s.runDir)
	}
	if r.finished {
		_, _ = fmt.Fprintln(out, r.verdictLine())
	}
}

// save writes the files of a run, and reports whether all were written.
func (s *store) save(r *runResults) bool {
	write := func(name string, content func(io.Writer) error) error {
		return cmdline.WriteTo("write", filepath.Join(s.runDir, name), content)
	}
	err := write(fileResults, r.writeEDN)
	if err == nil {
		err = write(fileHistory, r.writeHistory)
	}
	if err == nil && r.run.Over {
		err = write(report.FilePage, func(w io.Writer) error { return report.WritePage(w, r.run) })
	}
	if err != nil {
		s.say("note: this run was only partly saved: %v", err)
	}
	if !s.linked {
		if err := s.copyLatest(); err != nil {
			s.say("note: cannot copy this run to %s: %v", s.latest(), atomicfile.Reason(err))
		}
	}
	return err == nil
}
