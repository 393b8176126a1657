package explore

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"sync"

	"peerlab.example/peerlab/internal/lib/atomicfile"
)

// Journal is a file with the finished runs of a search, so that an interrupted search can be
// resumed. Each line is JSON in the format of a shard's result, a shardFile. The first line has no
// runs and identifies the search. Each further one has one run, whose seed is in the field Reached.
// So resuming works like merging the results of shards.
type Journal struct {
	file   *os.File
	first  uint64       // the first seed of the search
	create func() error // nil if the file was there
	// earlier has the runs that the file had when it was opened, and done their seeds.
	earlier *shardFile
	done    map[uint64]bool
	highest uint64 // of done
	err     error  // of the first write that has failed, which may have left half a line
}

// NewJournal returns an empty journal. Only when the first run has finished does it call
// clearResults, and replace an earlier journal. So a search that cannot start destroys nothing.
func NewJournal(path string, cfg Config, from Origin, clearResults func() error) *Journal {
	head := newExplorer(cfg).shard()
	head.Origin = from
	j := &Journal{first: head.First, earlier: head}
	j.create = sync.OnceValue(func() error {
		line, err := json.Marshal(head)
		if err := cmp.Or(err, clearResults()); err != nil {
			return err
		}
		const syncToDisk = true
		if err := atomicfile.Write(path, 0o600, syncToDisk, append(line, '\n')); err != nil {
			return err
		}
		j.file, err = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
		return err
	})
	return j
}

// begin creates the file of a new journal, once. j may be nil.
func (j *Journal) begin() error {
	if j == nil || j.create == nil {
		return nil
	}
	return j.create()
}

// OpenJournal reads a journal, so that Run continues its search. It rejects that of another search.
func OpenJournal(path string, cfg Config, want Origin) (*Journal, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	j := &Journal{file: file, done: map[uint64]bool{}}
	size, err := j.read(newShardMerger(cfg, want))
	if err == nil {
		err = os.Truncate(path, size) // a kill or a full disk can leave half a line
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return j, nil
}

// read merges the complete lines, and returns their size.
func (j *Journal) read(m *shardMerger) (size int64, err error) {
	lines := bufio.NewReader(j.file)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		var s shardFile
		switch {
		case errors.Is(err, io.EOF) && n > 1:
			j.earlier = m.shard()
			return size, nil
		case err != nil:
			return 0, fmt.Errorf("read line %d: %w", n, err)
		case json.Unmarshal(line, &s) != nil || n > 1 && !j.isRun(&s, m.cfg):
			return 0, fmt.Errorf("line %d is corrupt; delete it to redo that run", n)
		case n == 1:
			if err := m.checkHead(&s); err != nil {
				return 0, err
			}
			j.first = s.First
		case !j.done[s.Reached]:
			if err := m.checkRealFiles(&s); err != nil {
				return 0, err
			}
			j.done[s.Reached], j.highest = true, max(j.highest, s.Reached)
			m.add(&s)
		}
		size += int64(len(line))
	}
}

// isRun reports whether s is a valid line for a single run of this search. In a study, the line
// must have the summary of that run.
func (j *Journal) isRun(s *shardFile, cfg Config) bool {
	return s.Runs == 1 && s.consistent() && s.Reached >= j.first && s.Reached <= cfg.Last && (!cfg.Study || s.summarizes(cfg.Last))
}

// checkHead returns an error if the first line of a journal belongs to another search.
func (m *shardMerger) checkHead(s *shardFile) error {
	if err := m.checkOrigin(s); err != nil {
		return err
	}
	sameFirst := s.First == m.cfg.First || s.drewSeeds() // a random first seed differs each time
	if s.Shard != m.cfg.Shard || s.Last != m.cfg.Last || !sameFirst {
		return errors.New("written with different --seeds")
	}
	return nil
}

// Earlier returns the number of runs that the journal had when it was opened, and for a study their
// summaries.
func (j *Journal) Earlier() (runs int, summaries []Summary) {
	return j.earlier.Runs, j.earlier.Summaries
}

// Close closes the file.
func (j *Journal) Close() error {
	if j.file == nil {
		return nil
	}
	return j.file.Close()
}

// has reports whether a seed has run before. j may be nil.
func (j *Journal) has(seed uint64) bool { return j != nil && j.done[seed] }

// save appends a run to the journal, if there is one. The lock is held.
func (e *explorer) save(o seedResult) error {
	j := e.cfg.Journal
	if j == nil || o.failure != nil && o.failure.transient {
		return nil
	}
	if o.failure != nil { // a resumed search must repeat a run that a full disk has failed
		if err := checkTempSpace(); err != nil {
			return resumable(err)
		}
		if o.failure.ranOutOfSpace() {
			return nil // there is space again, so the search goes on
		}
	}
	// Count the run in an empty explorer, to get a result with this run alone.
	alone := &explorer{cfg: e.cfg, text: e.text, found: Findings{Totals: NoTotals()}}
	alone.cfg.Found = func(*Group) {}
	alone.count(o)
	line := alone.shard()
	line.Reached = o.seed
	// Omit the checksums that earlier lines have. Real files are those that simulated programs have
	// read from this computer.
	maps.DeleteFunc(line.RealFiles, func(file, sum string) bool { return e.realFiles[file] == sum })
	if j.err == nil {
		j.err = errors.Join(json.NewEncoder(j.file).Encode(line), j.file.Sync())
	}
	return resumable(j.err)
}

// resumable adds advice to an error that ends the search. err may be nil.
func resumable(err error) error {
	if err != nil {
		return fmt.Errorf("%w; fix that, and continue with --resume", err)
	}
	return nil
}
