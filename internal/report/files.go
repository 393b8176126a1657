package report

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// Names of the files of a report.
const (
	FileRun    = "run.json"
	FileEvents = "events.jsonl"
	FileJUnit  = "junit.xml"
	FileTAP    = "report.tap"
	FilePage   = "report.html"
)

// Write writes all files of a report into dir, and creates dir if necessary. No file is ever
// incomplete. If a file cannot be written, Write still writes the others.
func Write(run *record.Run, dir string) error {
	saved := *run
	saved.Format = record.Format // a run that was built by hand, as for a search, has none yet
	files := map[string]func(io.Writer) error{
		FileEvents: func(w io.Writer) error { return WriteEvents(w, "", run.Aligned()) },
		FileRun:    func(w io.Writer) error { return writeJSON(w, &saved) },
		FileJUnit:  func(w io.Writer) error { return WriteJUnit(w, run) },
		FileTAP:    func(w io.Writer) error { return WriteTAP(w, run) },
	}
	maps.Copy(files, pageAndGraphs(run))
	return writeFiles(dir, files)
}

// pageAndGraphs returns the page of a run, and the files to which it links.
func pageAndGraphs(run *record.Run) map[string]func(io.Writer) error {
	files := dotFiles(run.Graphs)
	files[FilePage] = func(w io.Writer) error { return WritePage(w, run) }
	return files
}

// Read reads a run and its events, if they were saved. path is run.json or its directory.
func Read(path string) (*record.Run, error) {
	file := fileIn(path)
	run, err := readRun(file)
	if err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	events, err := os.Open(filepath.Join(filepath.Dir(file), FileEvents))
	if errors.Is(err, fs.ErrNotExist) {
		return run, nil
	}
	if err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	defer events.Close()
	if run.Events, err = ReadEvents(events); err != nil {
		return nil, fmt.Errorf("report: %s: %w", events.Name(), err)
	}
	return run, nil
}

// Rebuild writes the page and the graphs of a saved run again, and returns the path of the page. path
// is run.json or its directory, or a directory with the directories of several runs and their index.
func Rebuild(path string) (page string, err error) {
	run, err := Read(path)
	if _, noIndex := os.Stat(filepath.Join(path, FileIndex)); errors.Is(err, fs.ErrNotExist) && noIndex == nil {
		return rebuildAll(path)
	}
	if err != nil {
		return "", err
	}
	dir := filepath.Dir(fileIn(path))
	return filepath.Join(dir, FilePage), writeFiles(dir, pageAndGraphs(run))
}

// rebuildAll writes the pages of all runs in the subdirectories of dir again, and their index.
func rebuildAll(dir string) (page string, err error) {
	files, _ := fs.Glob(os.DirFS(dir), "*/"+FileRun) // the pattern is valid
	if len(files) == 0 {
		return "", fmt.Errorf("report: no directory in %s has a %s", dir, FileRun)
	}
	var entries []Entry
	for _, file := range files {
		run, err := readRun(filepath.Join(dir, file))
		if _, pageErr := Rebuild(filepath.Join(dir, file)); err != nil || pageErr != nil {
			return "", cmp.Or(pageErr, err)
		}
		subdir := filepath.Dir(file)
		entries = append(entries, EntryOf(run, cmp.Or(run.Title, subdir), LinkTo(subdir)))
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.Start.Compare(b.Start) })
	var index Index
	for _, e := range entries {
		index.Add(e)
	}
	return filepath.Join(dir, FileIndex), WriteIndexFile(&index, dir)
}

// fileIn returns the path of run.json if path is a directory, or else path.
func fileIn(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, FileRun)
	}
	return path
}

func writeJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

func readRun(file string) (*record.Run, error) {
	text, err := textfile.ReadUpTo(file, maxRun)
	if err != nil {
		return nil, err
	}
	run := &record.Run{}
	err = json.Unmarshal(text, run) // also reads the format if other fields have changed their types
	switch {
	case run.Format > record.Format:
		return nil, fmt.Errorf("%s has format %d, and this peerlab supports %d: use a newer peerlab",
			file, run.Format, record.Format)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", file, err)
	case run.Format == 0 && !namesFormat(text):
		return nil, fmt.Errorf(
			`%s has no "format" field: it is not a run report, or is from an older peerlab; run the suite again with --report`, file)
	}
	run.Over = true
	run.Upgrade()
	for i, m := range run.Measures { // earlier releases have stored only a part of the summary
		run.Measures[i] = measure.Summed(m)
	}
	return run, nil
}

// namesFormat reports whether the JSON of a run has the field "format". One release wrote 0 there
// for searches that were really in format 2, so 0 is valid, but a missing field is not.
func namesFormat(text []byte) bool {
	var run struct {
		Format *int `json:"format"`
	}
	return json.Unmarshal(text, &run) == nil && run.Format != nil
}

// writeFiles writes files into dir, and creates dir if necessary.
func writeFiles(dir string, files map[string]func(io.Writer) error) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(files)) {
		var content bytes.Buffer
		err := files[name](&content)
		if err == nil {
			err = atomicfile.Write(filepath.Join(dir, name), 0o600, false, content.Bytes())
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("report: %s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// maxRun and maxLine are the maximum sizes of run.json and of an event that can be read, in bytes.
const maxRun, maxLine = 1 << 30, 64 << 20

// WriteEvents writes the events as JSON, one per line. The same events always give the same bytes.
// If run is not empty, each line begins with this name, so that a file can have several runs.
func WriteEvents(w io.Writer, run string, events []record.Event) error {
	begin := "{"
	if run != "" {
		name, err := json.Marshal(run)
		if err != nil {
			return err
		}
		begin = fmt.Sprintf(`{"run":%s,`, name)
	}
	out := bufio.NewWriterSize(w, 1<<16)
	var line bytes.Buffer
	enc := json.NewEncoder(&line)
	enc.SetEscapeHTML(false)
	for _, e := range events {
		line.Reset()
		if err := enc.Encode(e); err != nil {
			return err
		}
		if _, err := fmt.Fprintf(out, "%s%s", begin, line.Bytes()[1:]); err != nil {
			return err
		}
	}
	return out.Flush()
}

// ReadEvents reads events that were written by WriteEvents. It ignores unknown fields.
func ReadEvents(r io.Reader) ([]record.Event, error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	var out []record.Event
	for n := 1; lines.Scan(); n++ {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		var e record.Event
		if err := e.UnmarshalJSON(lines.Bytes()); err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		out = append(out, e)
	}
	return out, lines.Err()
}
