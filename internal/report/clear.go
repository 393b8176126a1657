package report

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/record"
)

// This file removes the results of earlier runs from an output directory. The user may keep other
// files there, even with the same names, so a file is removed only if its content begins as
// peerlab's own files do. Logs can have any content, so they are recognized by the files of events
// beside them.

// The patterns match the beginnings of the files that this package writes.
const (
	ownJUnit      = `^<\?xml[^>]*>\s*<testsuites name="peerlab"`
	ownTAP        = `^TAP version 14\n1\.\.\d+\n(?s:.*)\n +duration_ms: `
	ownEvents     = `^\{("run":"[^"]*",)?"atNs":`
	ownFailed     = `^== line \d+: `
	ownRun        = `^\{\s*"format": \d+,\s*"suite": `
	ownSearch     = `^\{\s*"format": \d+,\s*"verdict": ` // of "peerlab explore"
	ownPage       = `^<!doctype html>(?s:.*) – peerlab</title>`
	ownChart      = `^<svg [^>]* class="study">`
	ownCSV        = `^.*,seed,result,measure,`
	ownJournal    = `^\{"shard_format":` // of a search or a study
	anyContent    = ``
	runDirPattern = `-\d+$` // the name of the directory of one run among several
)

// fileStartsWith reports whether a regular file begins with a match of the pattern.
func fileStartsWith(path, pattern string) bool { return fileMatches(path, regexp.MustCompile(pattern)) }

// fileMatches is like fileStartsWith, for a compiled pattern.
func fileMatches(path string, pattern *regexp.Regexp) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false // opening a pipe would disturb its reader
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	head, err := io.ReadAll(io.LimitReader(file, 16<<10))
	return err == nil && pattern.Match(head)
}

// HasResults reports whether WriteJUnit, WriteTAP, WriteEvents or a search has written this file.
func HasResults(path string) bool {
	return fileStartsWith(path, ownJUnit+"|"+ownTAP+"|"+ownEvents+"|"+ownSearch)
}

// Clear removes the reports and the index of earlier runs from a directory, which need not exist. All
// other files stay.
func Clear(dir string) error {
	err := errors.Join(clearRun(dir), removeIfMatches(filepath.Join(dir, FileIndex), ownPage))
	for _, sub := range partsOfReport(dir) {
		err = errors.Join(err, clearRun(sub))
		_ = os.Remove(sub) // unless it has other files
	}
	return err
}

// partsOfReport returns the subdirectories of dir that hold the runs of one report. A run without a
// title was written by a separate command, so it is not included.
func partsOfReport(dir string) []string {
	return slices.DeleteFunc(runDirs(dir), func(sub string) bool {
		return !fileStartsWith(filepath.Join(sub, FileRun), ownRun+`.*\n(.*\n)?  "title": `)
	})
}

// ClearVerdicts removes only the JUnit and TAP files of a report, so that CI cannot read an old
// result.
func ClearVerdicts(dir string) (err error) {
	for _, sub := range append(partsOfReport(dir), dir) {
		err = errors.Join(err,
			removeIfMatches(filepath.Join(sub, FileJUnit), ownJUnit),
			removeIfMatches(filepath.Join(sub, FileTAP), ownTAP))
	}
	return err
}

// clearRun removes the files of one run's report from dir.
func clearRun(dir string) (err error) {
	events := ownEvents
	if fileStartsWith(filepath.Join(dir, FileRun), ownRun) {
		events += "|^$" // beside our run.json, an empty file of events is ours too
	}
	for name, own := range map[string]string{
		FileRun: ownRun, FileEvents: events, FileJUnit: ownJUnit, FileTAP: ownTAP, FilePage: ownPage,
	} {
		err = errors.Join(err, removeIfMatches(filepath.Join(dir, name), own))
	}
	graphs, _ := fs.Glob(os.DirFS(dir), "graph-*.dot") // the pattern is valid
	for _, name := range graphs {
		err = errors.Join(err, removeIfMatches(filepath.Join(dir, name), "^"+regexp.QuoteMeta(dotHeader(name))))
	}
	return err
}

// ClearStudy removes the files of an earlier study from a directory.
func ClearStudy(dir string) error {
	page, runs, charts := filepath.Join(dir, FileStudyPage), filepath.Join(dir, studyRuns), filepath.Join(dir, studyCharts)
	err := errors.Join(Clear(runs), removeIfMatches(filepath.Join(dir, FileStudyCSV), ownCSV))
	entries, _ := os.ReadDir(charts) // there are none after an error
	for _, e := range entries {
		err = errors.Join(err, removeIfMatches(filepath.Join(charts, e.Name()), ownChart))
	}
	for _, subdir := range []string{runs, charts} {
		if info, _ := os.Lstat(subdir); info != nil && info.IsDir() {
			_ = os.Remove(subdir) // unless it has other files
		}
	}
	if !fileStartsWith(page, ownPage) {
		return err
	}
	return errors.Join(
		err, removeIfMatches(filepath.Join(dir, FileStudy), `^\{\n  "`),
		removeIfMatches(filepath.Join(dir, FileStudySVG), `<svg`),
		os.Remove(page),
	)
}

// PeerEvents ends the name of the file with the events of one peer, in a directory of logs.
const PeerEvents = ".events.jsonl"

// FailedCommands ends the name of the file with the output of one peer's failed commands.
const FailedCommands = ".failed.log"

// ClearLogs removes the events of the peers of earlier runs from a directory. It removes NAME.log only
// together with the events of NAME, because a log can have any content.
func ClearLogs(dir string) error {
	_, err := clearPeers(dir)
	for _, sub := range runDirs(dir) {
		found, subErr := clearPeers(sub)
		err = errors.Join(err, subErr)
		if found {
			_ = os.Remove(sub) // unless it has other files
		}
	}
	return err
}

// clearPeers removes the events and logs of peers from dir, and reports whether there were any.
func clearPeers(dir string) (found bool, err error) {
	entries, _ := os.ReadDir(dir) // there are none after an error
	for _, e := range entries {
		name, ok := strings.CutSuffix(e.Name(), PeerEvents)
		// The file is ours if it is empty, or begins with an event of this peer.
		own := `^$|^\{"atNs":.*"node":"` + regexp.QuoteMeta(strings.ToValidUTF8(name, "")) + `"`
		if events := filepath.Join(dir, e.Name()); ok && fileStartsWith(events, own) {
			found = true
			err = errors.Join(err, removeIfMatches(filepath.Join(dir, name+FailedCommands), ownFailed))
			log := filepath.Join(dir, name+".log")
			err = errors.Join(err, removeIfMatches(log, anyContent), os.Remove(events))
		}
	}
	if found {
		err = errors.Join(err, removeIfMatches(filepath.Join(dir, record.OutputLog+".log"), anyContent))
	}
	return found, err
}

// runDirs returns the subdirectories that are named like those of runs. It follows no links.
func runDirs(dir string) (dirs []string) {
	entries, _ := os.ReadDir(dir) // there are none after an error
	name := regexp.MustCompile(runDirPattern)
	for _, e := range entries {
		if e.IsDir() && name.MatchString(e.Name()) {
			dirs = append(dirs, filepath.Join(dir, e.Name()))
		}
	}
	return dirs
}

func removeIfMatches(path, pattern string) error {
	if !fileStartsWith(path, pattern) {
		return nil
	}
	return os.Remove(path)
}
