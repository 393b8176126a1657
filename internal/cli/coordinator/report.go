package coordinator

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// reportWriter writes the reports that the flags ask for.
type reportWriter struct {
	// dir is the directory for web pages (--report), or empty.
	dir              string
	junit, tap, json string // files that contain all runs

	runs  []*record.Run // collected for these files
	names []string      // the name of each run; "" if there is only one run
	page  string        // the page to open first; empty until it is written
	index report.Index
}

// add writes the report of a run at once, so that a later crash cannot lose it. dir is the
// subdirectory of the run, or empty if there is only one run. title is its name in the index.
func (r *reportWriter) add(run *record.Run, dir, title string) error {
	if r.junit != "" || r.tap != "" || r.json != "" {
		r.runs, r.names = append(r.runs, run), append(r.names, dir)
	}
	if r.dir == "" {
		return nil
	}
	if err := report.Write(run, filepath.Join(r.dir, dir)); err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	if dir == "" {
		r.page = report.FilePage
		return nil
	}
	r.page = report.FileIndex
	r.index.Add(report.EntryOf(run, title, report.LinkTo(dir)))
	if err := report.WriteIndexFile(&r.index, r.dir); err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}

// printPath prints the path of the page that shows the runs, if one was written.
func (r *reportWriter) printPath(w io.Writer) {
	if r.page != "" {
		_, _ = fmt.Fprintln(w, "report:", phrase.Clean(filepath.Join(r.dir, r.page)))
	}
}

// write writes the files that contain all runs.
func (r *reportWriter) write() error {
	if len(r.runs) == 0 {
		return nil
	}
	return errors.Join(
		cmdline.WriteTo("--junit", r.junit, func(w io.Writer) error { return report.WriteJUnit(w, r.runs...) }),
		cmdline.WriteTo("--tap", r.tap, func(w io.Writer) error { return report.WriteTAP(w, r.runs...) }),
		cmdline.WriteTo("--json", r.json, func(w io.Writer) (err error) {
			for i, run := range r.runs { // if there are several, each line names its run
				err = errors.Join(err, report.WriteEvents(w, r.names[i], run.Aligned()))
			}
			return err
		}),
	)
}

// check checks, before a run, that all reports can be written.
func (r *reportWriter) check() error {
	return errors.Join(
		cmdline.CheckFile("--junit", r.junit), cmdline.CheckFile("--tap", r.tap), cmdline.CheckFile("--json", r.json),
		cmdline.CheckDir("--report", r.dir),
	)
}

// showsEvents reports whether a flag saves or shows the events of the runs.
func (f *runFlags) showsEvents() bool {
	return cmp.Or(f.reports.dir, f.reports.json, f.logs, f.ui, f.interactive.flag()) != "" || f.store != nil
}

// clearVerdicts empties the files that CI reads. An old pass must not survive there, even if no run
// starts.
func clearVerdicts(dir string, files ...string) (err error) {
	if dir != "" {
		err = wrapClearError(report.ClearVerdicts(dir))
	}
	return cmp.Or(err, emptyResults(files...))
}

func (f *runFlags) clearVerdicts() error {
	return clearVerdicts(f.reports.dir, f.reports.junit, f.reports.tap)
}

// clearResults removes the pages, logs and events of earlier runs. Call it just before the first
// run, so that they survive if nothing can start.
func (f *runFlags) clearResults() (err error) {
	if f.reports.dir != "" {
		err = report.Clear(f.reports.dir)
	}
	if f.logs != "" {
		err = errors.Join(err, report.ClearLogs(f.logs))
	}
	return cmp.Or(wrapClearError(err), emptyResults(f.reports.json))
}

// emptyResults empties files instead of removing them, so that links and permissions stay.
func emptyResults(files ...string) (err error) {
	for _, file := range files {
		if report.HasResults(file) {
			err = errors.Join(err, cmdline.ReplaceFile(file, nil))
		}
	}
	return wrapClearError(err)
}

func wrapClearError(err error) error {
	if err != nil {
		return cmdline.UsageError(fmt.Errorf("remove the results of an earlier run: %w", err))
	}
	return nil
}

// writeEventLogs writes the events of each peer to dir/NAME.events.jsonl, unless dir is empty.
func writeEventLogs(dir string, run *record.Run) error {
	if dir == "" {
		return nil
	}
	eventsByPeer := map[string][]record.Event{}
	for _, e := range run.Aligned() {
		eventsByPeer[e.GetNode()] = append(eventsByPeer[e.GetNode()], e)
	}
	for _, name := range run.Peers {
		err := cmdline.WriteTo("--logs", filepath.Join(dir, name+report.PeerEvents), func(w io.Writer) error {
			return report.WriteEvents(w, "", eventsByPeer[name])
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// writeFailedCommands writes the output of each peer's failed commands to dir/NAME.failed.log,
// unless dir is empty.
func writeFailedCommands(dir string, run *record.Run) (err error) {
	if dir == "" {
		return nil
	}
	linesByPeer := map[string][]string{}
	for _, s := range run.Steps {
		for _, o := range s.Outputs {
			if o.Failed {
				linesByPeer[o.Peer] = append(linesByPeer[o.Peer], fmt.Sprintf("== line %d: %s", s.Line, s.Name()))
				linesByPeer[o.Peer] = append(linesByPeer[o.Peer], o.AllLines()...)
			}
		}
	}
	for name, lines := range linesByPeer {
		err = errors.Join(err, cmdline.WriteTo("--logs", filepath.Join(dir, name+report.FailedCommands), func(w io.Writer) error {
			_, err := fmt.Fprintln(w, strings.Join(phrase.Each(lines, phrase.Clean), "\n"))
			return err
		}))
	}
	return err
}

func newReport(std cmdline.Stdio) *cobra.Command {
	return &cobra.Command{
		Use:   "report RUN.JSON|DIR…",
		Short: "regenerate reports from saved runs",
		Long: "Reads runs that were saved with --report, and writes their web pages again with this version of\n" +
			"peerlab.",
		Example: "  peerlab report seen/run.json",
		Args:    cmdline.Operands(1, cmdline.Many),
		RunE: func(_ *cobra.Command, paths []string) error {
			for _, path := range paths {
				page, err := report.Rebuild(path)
				if err != nil {
					return cmdline.UsageError(err)
				}
				_, _ = fmt.Fprintln(std.Out, "report:", phrase.Clean(page))
			}
			return nil
		},
	}
}
