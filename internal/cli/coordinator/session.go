package coordinator

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/system/gobuild"
	"peerlab.example/peerlab/internal/system/memory"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runPlan says which suites run, how often, and how many at once.
type runPlan struct {
	tags         []string // TAG: suites must have this tag; !TAG: suites must not have it
	filter       string   // regular expression for names and files; may be empty
	repeat       int
	parallel     int
	untilFailure bool
	watch        bool
}

// rounds returns how often each suite runs; 0 means without end.
func (p *runPlan) rounds() int {
	if p.repeat == 0 && !p.untilFailure {
		return 1
	}
	return p.repeat
}

// session is the state of one invocation of "peerlab run" or "peerlab lab". All runs of suites
// (test scripts) in it share these fields.
type session struct {
	std     cmdline.Stdio
	flags   *runFlags
	apps    []func() app.App
	display *runDisplay
	url     string // where browsers see the runs; empty without --ui
	// fileStamps has the modification time and size of each file that the suites have read or tried
	// to read. --watch compares them to notice edits.
	fileStamps map[string]string
	// programs records the state of the Go source of the programs that the suites start. Only
	// --watch sets it.
	programs gobuild.Snapshot
	// watched has the suites of the latest round of --watch, for their "files" lines.
	watched []*suite.Suite
}

// runSuites runs the suites in these files and directories as planned.
func runSuites(ctx context.Context, std cmdline.Stdio, f *runFlags, apps []func() app.App, paths []string) error {
	if f.watch {
		return watchSuites(ctx, std, f, apps, paths)
	}
	return f.withSession(ctx, std, apps, func(ctx context.Context, s *session) error {
		err := s.runOnce(ctx, paths)
		if f.serveAfterRuns {
			err = s.keepServing(ctx, err)
		}
		return err
	})
}

// withSession prepares a session, and calls work with a context that ends at a signal.
func (f *runFlags) withSession(
	ctx context.Context, std cmdline.Stdio, apps []func() app.App, work func(context.Context, *session) error,
) (err error) {
	s := &session{flags: f, apps: apps, display: &runDisplay{}, std: std}
	if !f.interactive.lab {
		s.display.line, s.std = newStatusLine(std)
	}
	if !f.interactive.wantsPrompt() {
		s.display.log = s.std.Err
	}
	logs, err := f.openLogsAndSecurity(s.std.Err)
	if err != nil {
		return err
	}
	f.ShowsEvents, f.ReadsEvents = f.showsEvents(), f.reports.junit != ""
	switch {
	case f.ui != "":
		err = f.Security.CheckBind("--ui", f.ui)
	case f.serveAfterRuns:
		err = errors.New("--ui needs an address, such as 127.0.0.1:7790")
	}
	if err != nil {
		return cmdline.UsageError(err)
	}
	out := std.Out
	if f.serveAfterRuns {
		out = nil // keep serving even if the reader of the output exits
	}
	hasLineEditor := f.interactive.wantsPrompt() && f.interactive.usesLineEditor()
	ctx, stop := cmdline.UntilSignal(ctx, out, logs, f.Security, hasLineEditor)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.interactive.cancelRuns = func() { cancel(cmdline.SignalError{Signal: os.Interrupt}) } // like Ctrl-C
	if hasLineEditor && !f.interactive.lab {
		defer f.interactive.endOnInterrupt(ctx)()
	}
	if f.ui != "" {
		var stopUI func() error
		if stopUI, err = s.startUI(ctx); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stopUI()) }()
	}
	defer f.runner.Close()
	if f.fast != nil {
		defer f.fast.Close()
	}
	defer s.display.start()()
	return work(ctx, s)
}

// openLogsAndSecurity starts the log on w, and loads the security settings.
func (f *runFlags) openLogsAndSecurity(w io.Writer) (*daemon.Logs, error) {
	logs, err := f.common.Logs(w, cmdline.IsTerminal(w))
	if err != nil {
		return nil, err
	}
	f.Log, f.Say = logs.Logger(), cmdline.NoticePrinter(w)
	if f.Security, err = daemon.LoadSecurity(f.Secrets); err == nil {
		err = f.Security.CheckBind("--listen", f.Listen)
	}
	if err != nil {
		return nil, cmdline.UsageError(err)
	}
	return logs, nil
}

// runOnce reads the suites, runs them as planned, and writes the reports.
func (s *session) runOnce(ctx context.Context, paths []string) error {
	f := s.flags
	if err := f.clearVerdicts(); err != nil {
		return err
	}
	defer f.github.begin(s.std.Out)()
	suites, invalid, err := s.runnableSuites(ctx, paths)
	if err != nil {
		return err
	}
	if f.watch {
		s.watched = suites
		s.watchPrograms(ctx, suites)
	}
	if err := errors.Join(f.reports.check(), cmdline.CheckDir("--logs", f.logs), f.checkDump(suites)); err != nil {
		return cmdline.UsageError(err)
	}
	if simulator, simulated := f.simulation(suites); len(simulated) > 0 {
		if err := simulator.Begin(ctx, f.setupOf(simulated[0]), simulated); err != nil {
			return cmp.Or(cmdline.Interrupted(ctx), withExitCode(err))
		}
	}
	placeholders := invalid.placeholderSuites()
	all := slices.Concat(suites, placeholders)
	r := &runBatch{
		session: s, suites: suites, dirNames: uniqueDirNames(all),
		many: len(all) > 1 || f.rounds() != 1, reports: f.reports,
	}
	// If no suite can run, keep the pages and events of earlier runs, but still write JUnit XML, so
	// that CI sees the failure. clearVerdicts has removed our old junit.xml; if one still exists,
	// it is the user's, and must not be replaced.
	if len(suites) == 0 {
		junit := filepath.Join(r.reports.dir, report.FileJUnit)
		if _, err := os.Stat(junit); r.reports.dir != "" && err != nil {
			r.reports.junit = cmp.Or(r.reports.junit, junit)
		}
		r.reports.dir, r.reports.json = "", ""
	} else if err := f.clearResults(); err != nil {
		return err
	}
	for i, w := range invalid {
		r.err = cmp.Or(r.err, r.addInvalidSuite(w, placeholders[i]))
	}
	if len(suites) > 0 {
		memoryErr := s.newMemoryGuard(suites).run(ctx, r.runAll)
		r.err = errors.Join(r.err, memoryErr)
	}
	err = errors.Join(r.err, r.reports.write())
	// Print where the report is, even after Ctrl-C.
	defer r.reports.printPath(s.std.Out)
	// With --keep, Ctrl-C is the normal end.
	if interrupted := cmdline.Interrupted(ctx); interrupted != nil && !f.interactive.keptPeers.Load() {
		return errors.Join(interrupted, err)
	}
	r.summary()
	switch {
	case len(invalid) > 0:
		return cmdline.Exit{Code: cmdline.Usage, Err: err}
	case err == nil && len(r.failed) > 0:
		return cmdline.Exit{Code: cmdline.Failed}
	}
	return err
}

// newMemoryGuard returns the guard for the runs of some suites.
func (s *session) newMemoryGuard(suites []*suite.Suite) memoryGuard {
	f := s.flags
	g := memoryGuard{
		memoryEstimate: memoryEstimate{concurrentRuns: f.parallel, concurrencyFlag: "--parallel"},
		free:           memory.Free, say: f.Say, started: s.display.startedFraction,
	}
	if rounds := f.rounds(); rounds > 0 {
		// No more runs are active at once than there are in all.
		allRuns := min(rounds, f.parallel) * len(suites)
		g.concurrentRuns = min(f.parallel, allRuns)
	}
	for _, testSuite := range suites {
		g.add(testSuite, f.runnerOf(testSuite))
	}
	return g
}

// parse reads the suites in these files and directories.
func (s *session) parse(paths []string) (suites []*suite.Suite, err error) {
	f, files, read := s.flags, paths, readOnce()
	if f.source == nil {
		if files, err = suiteFiles(paths); err != nil {
			return nil, err
		}
	}
	s.fileStamps = map[string]string{}
	f.Suites.Params = f.set
	f.Suites.Outputs = append(f.Suites.Outputs, f.reports.junit, f.reports.tap, f.reports.json)
	f.Suites.OutputDirs, f.Suites.LogDir = []string{f.logs, f.dump, f.reports.dir}, f.logs
	f.Suites.Read = func(file string) ([]byte, error) {
		if f.source != nil && file == files[0] {
			return f.source, nil
		}
		s.fileStamps[file] = cmp.Or(s.fileStamps[file], fileStamp(file))
		return read(file)
	}
	return parseSuites(s.std, s.apps, f.runner, f.fast, files, &f.Suites)
}
