package coordinator

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements --resume for "explore" and "study", which run one suite many times. They log
// each finished run in a journal file. After an interruption, --resume skips the runs that the
// journal has, provided that the suite, the settings and the programs are unchanged.

func (f *searchSession) addResume(flags *pflag.FlagSet) {
	flags.BoolVar(&f.resume, "resume", false, "resume after an interruption (needs --report or --shard)")
}

func (f *searchSession) checkResume() error {
	switch {
	case !f.resume:
	case f.pods > 0 || f.merge != "":
		return errors.New("--resume only continues local runs, so it cannot be combined with --pods or --merge")
	case f.dir == "" && f.shard == "":
		return errors.New("--resume needs the same --report or --shard as the interrupted command, to find its journal")
	}
	return nil
}

// journalFile returns the path of the journal, or "" if there is no directory for results.
func (f *searchSession) journalFile() string {
	switch {
	case f.shard != "":
		return strings.TrimSuffix(f.shardFile(f.explore.Suite.File), ".json") + ".journal"
	case f.dir == "":
		return ""
	case f.isStudy():
		return filepath.Join(f.dir, "study.journal")
	}
	return filepath.Join(f.dir, "search.journal")
}

// openJournal continues the existing journal with --resume, and otherwise starts a new one. origin
// has the checksums that an existing journal must match.
func (f *searchSession) openJournal(origin explore.Origin) (*explore.Journal, error) {
	file := f.journalFile()
	if f.resume {
		journal, err := explore.OpenJournal(file, f.explore, origin)
		if err == nil {
			runs, _ := journal.Earlier()
			f.print([]string{"resuming after " + phrase.Counted(runs, "finished run")})
			return journal, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, cmdline.UsageError(fmt.Errorf("--resume: %s: %w", file, err))
		}
		f.print([]string{"there is no " + file + " yet; starting from the beginning"})
	}
	return explore.NewJournal(file, f.explore, origin, f.clearResults), nil
}

// clearResults removes the shard or the report of an earlier command.
func (f *searchSession) clearResults() (err error) {
	switch {
	case f.shard != "":
		err = os.Remove(f.shardFile(f.explore.Suite.File))
	case f.dir == "":
	case f.isStudy():
		err = report.ClearStudy(f.dir)
	default:
		err = report.Clear(f.dir)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return wrapClearError(err)
}

// savedFailures returns the failed runs that the search saved before it was interrupted, by seed.
// With real peers, those seeds may never fail again.
func (f *searchSession) savedFailures() map[uint64]*record.Run {
	saved := map[uint64]*record.Run{}
	for n := 1; f.resume && f.dir != ""; n++ {
		run, err := report.Read(filepath.Join(f.dir, fmt.Sprint("failure-", n)))
		if err != nil {
			break
		}
		saved[run.Seed] = run
	}
	return saved
}

// realChecksums returns the checksums of what real peers use. build covers this program and the
// files that the suite names, and project the copies from "files" lines.
func (f *searchSession) realChecksums() (build, project string, err error) {
	suites := []*suite.Suite{f.explore.Suite}
	if f.isStudy() {
		for _, p := range f.grid.Points {
			suites = append(suites, p.Suite)
		}
	}
	var named, copied []string
	for _, s := range suites {
		named = append(named, namedFiles(s)...)
		for _, p := range s.Project {
			copied = append(copied, f.inputsOf(p)...)
		}
	}
	executable, err := os.Executable()
	return contentChecksum(append(named, executable)), contentChecksum(copied), err
}

// inputsOf returns the files that a "files" line copies, except those in the directories of --report
// and --out, where CI jobs keep their own logs. If the line asks for a path in such a directory, as
// "files ." does with "--report .", that directory counts.
func (f *searchSession) inputsOf(p *suite.ProjectPath) []string {
	paths := phrase.Each(p.Entries, func(e suite.Entry) string { return e.From })
	for _, dir := range []string{f.dir, f.out} {
		if dir != "" && !isWithin(p.From, dir) {
			paths = slices.DeleteFunc(paths, func(path string) bool { return isWithin(path, dir) })
		}
	}
	return paths
}

// contentChecksum returns a checksum of files. It skips those to which this command's output is
// redirected, such as nohup.out.
func contentChecksum(paths []string) string {
	stdout, _ := os.Stdout.Stat() // nil is the same as no file
	stderr, _ := os.Stderr.Stat()
	sum := sha256.New()
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		info, _ := os.Stat(path) // it may exist only in an image
		if info == nil || !info.Mode().IsRegular() || os.SameFile(info, stdout) || os.SameFile(info, stderr) {
			continue
		}
		if file, err := os.Open(path); err == nil { // the run reports a file that it cannot read
			_, _ = io.Copy(sum, file)
			_ = file.Close()
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// namedFiles returns the paths of the programs and files that a suite names, with the source files
// of each Go package.
func namedFiles(testSuite *suite.Suite) (paths []string) {
	for _, file := range testSuite.Files() {
		for _, path := range file.Paths {
			sources, _ := filepath.Glob(filepath.Join(path, "*.go"))
			inPath, _ := exec.LookPath(path)
			paths = append(append(paths, cmp.Or(inPath, path)), sources...)
		}
	}
	for _, c := range testSuite.Copies {
		paths = append(paths, phrase.Each(c.Entries, func(e suite.Entry) string { return e.From })...)
	}
	return paths
}
