package coordinator

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/prompt"
	"peerlab.example/peerlab/internal/testcoord/record"
	"peerlab.example/peerlab/internal/testcoord/runner"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/terminal"
)

// plan says which suites run, how often, and how many at once.
type plan struct {
	tags         []string // TAG: suites must have this tag; !TAG: suites must not have it
	filter       string   // regular expression for names and files; may be empty
	repeat       int
	parallel     int
	untilFailure bool
	watch        bool
}

// rounds returns how often each suite runs; 0 means without end.
func (p *plan) rounds() int {
	if p.repeat == 0 && !p.untilFailure {
		return 1
	}
	return p.repeat
}

// session is one call of "coordinator run". All runs of suites in it share these fields.
type session struct {
	std      cmdline.Stdio
	flags    *runFlags
	apps     []func() app.App
	audience *audience
	url      string // of the pages; empty without --ui
	// seen has a stamp for each file that the suites of this round have read or tried to read.
	seen map[string]string
}

// runSuites runs the suites in these files and folders as planned.
func runSuites(ctx context.Context, std cmdline.Stdio, f *runFlags, apps []func() app.App, paths []string) error {
	return f.during(ctx, std, apps, func(ctx context.Context, s *session) error {
		if f.watch {
			return s.watch(ctx, paths)
		}
		err := s.once(ctx, paths)
		if f.stay {
			err = s.stay(ctx, err)
		}
		return err
	})
}

// during prepares a session, and calls work with a context that ends at a signal.
func (f *runFlags) during(ctx context.Context, std cmdline.Stdio, apps []func() app.App, work func(context.Context, *session) error) (err error) {
	s := &session{flags: f, apps: apps, audience: &audience{}, std: std}
	if !f.hands.lab {
		s.audience.line, s.std = newLine(std)
	}
	logs, err := f.common.Logs(s.std.Err, cmdline.IsTerminal(s.std.Err))
	if err != nil {
		return err
	}
	f.Log = logs.Logger()
	f.Say = cmdline.Say(s.std.Err)
	if f.Security, err = daemon.LoadSecurity(f.Secrets); err == nil {
		err = f.Security.CheckBind("--listen", f.Listen)
	}
	switch {
	case err != nil:
	case f.ui != "":
		err = f.Security.CheckBind("--ui", f.ui)
	case f.stay:
		err = errors.New("the address of --ui is missing, such as 127.0.0.1:7790")
	}
	if err != nil {
		return cmdline.Wrong(err)
	}
	out := std.Out
	if f.stay {
		out = nil // a service
	}
	typed := f.hands.flag() != "" && f.hands.typed()
	ctx, stop := cmdline.UntilSignal(ctx, out, logs, f.Security, typed)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	f.hands.end = func() { cancel(cmdline.SignalError{Signal: os.Interrupt}) } // like Ctrl-C
	if typed && !f.hands.lab {
		defer f.hands.endOnInterrupt(ctx)()
	}
	if f.ui != "" {
		var stopUI func() error
		if stopUI, err = s.startUI(ctx); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stopUI()) }()
	}
	defer f.runner.Close()
	defer s.audience.start()()
	return work(ctx, s)
}

// once reads the suites, runs them as planned, and writes the reports.
func (s *session) once(ctx context.Context, paths []string) error {
	f := s.flags
	suites, err := s.parse(paths)
	if err != nil {
		return err
	}
	if suites, err = f.pick(suites); err != nil {
		return err
	}
	if err := findPrograms(s.std, f.runner, suites); err != nil {
		return err
	}
	if err := f.reports.check(); err != nil {
		return cmdline.Wrong(err)
	}
	r := &runs{session: s, suites: suites, folders: folderNames(suites), many: len(suites) > 1 || f.rounds() != 1, reports: f.reports}
	if s.audience.site != nil {
		s.audience.site.Expect(r.many)
	}
	r.runAll(ctx)
	err = errors.Join(r.err, r.reports.write())
	defer r.reports.printPath(s.std.Out)                                 // also after Ctrl-C
	if i := cmdline.Interrupted(ctx); i != nil && !f.hands.kept.Load() { // with --keep, Ctrl-C is the normal end
		return errors.Join(i, err)
	}
	if err != nil {
		return err
	}
	r.summary()
	if len(r.failed) > 0 {
		return cmdline.Exit{Code: cmdline.Failed}
	}
	return nil
}

// parse reads the suites in these files and folders.
func (s *session) parse(paths []string) (suites []*suite.Suite, err error) {
	f, files, read := s.flags, paths, readOnce()
	if f.source == nil {
		if files, err = suiteFiles(paths); err != nil {
			return nil, err
		}
	}
	s.seen = map[string]string{}
	f.Suites.Params, f.Suites.Read = f.set, func(file string) ([]byte, error) {
		if f.source != nil && file == files[0] {
			return f.source, nil
		}
		s.seen[file] = cmp.Or(s.seen[file], stamp(file))
		return read(file)
	}
	return parseSuites(s.std, s.apps, f.runner, files, &f.Suites)
}

// watchEvery is the time between checks for changed files.
const watchEvery = 300 * time.Millisecond

// watch runs the suites now and after each change of a file that they read, until ctx ends. It
// prints errors and continues.
func (s *session) watch(ctx context.Context, paths []string) error {
	for {
		before := stamp(paths...)
		err := s.once(ctx, paths)
		if i := cmdline.Interrupted(ctx); i != nil {
			return i
		}
		cmdline.Tell(s.std.Err, err)
		_, _ = fmt.Fprintln(s.std.Out, "waiting for a file to change; stop with Ctrl-C")
		for stamp(paths...) == before && !s.changed() {
			if sleep.For(ctx, watchEvery) != nil {
				return cmdline.Interrupted(ctx)
			}
		}
	}
}

// changed reports whether a file has changed since the suites read it.
func (s *session) changed() bool {
	for file, old := range s.seen {
		if stamp(file) != old {
			return true
		}
	}
	return false
}

// runs runs the suites of a plan, and collects the results.
type runs struct {
	*session
	suites []*suite.Suite
	many   bool // more than one run
	// folders has a name for each suite. The folder of a run is called NAME-ROUND.
	folders map[*suite.Suite]string

	mu      sync.Mutex
	done    int      // guarded by mu; runs that passed or failed, but were not interrupted
	failed  []string // guarded by mu; descriptions of failed runs
	err     error    // guarded by mu; the first error that prevented a run
	reports reports  // guarded by mu
}

// runAll runs each suite in each round, and waits for all runs.
func (r *runs) runAll(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var running errgroup.Group
	running.SetLimit(r.flags.parallel)
	rounds := r.flags.rounds()
	for round := 1; ctx.Err() == nil && (rounds == 0 || round <= rounds); round++ {
		for _, of := range r.suites {
			running.Go(func() error {
				if ctx.Err() == nil && !r.runSuite(ctx, of, round) {
					cancel()
				}
				return nil
			})
		}
	}
	_ = running.Wait()
}

// runSuite runs a suite, and reports whether the session should continue.
func (r *runs) runSuite(ctx context.Context, of *suite.Suite, round int) bool {
	f, std := r.flags, r.std
	var shown bytes.Buffer
	if f.parallel > 1 {
		std.Out = &shown // parallel runs would mix their output
	}
	title := of.Name + strings.TrimPrefix(r.folders[of], plain(of.Name)) // unique, like the folder
	if f.rounds() != 1 {
		title = fmt.Sprintf("%s, round %d", title, round)
		_, _ = fmt.Fprintf(std.Out, "-- round %d of %s\n", round, command.Clean(of.Name))
	}
	job := &runner.Job{Setup: &f.Setup, Suite: of, Seed: f.seedOf(of, round), Out: std.Out}
	if f.logs != "" {
		job.Logs = filepath.Join(f.logs, r.folder(of, round))
	}
	run, err := r.run(ctx, std, job, title)
	r.mu.Lock()
	defer r.mu.Unlock()
	_, _ = r.std.Out.Write(shown.Bytes())
	if run != nil {
		err = errors.Join(err, r.reports.add(run, r.folder(of, round), title))
	}
	if err != nil {
		if r.err == nil && (ctx.Err() == nil || f.hands.kept.Load()) { // other errors come from the interruption
			r.err = err
		}
		return false
	}
	r.done++
	if f.ended != nil {
		f.ended(run)
	}
	if !run.OK() {
		hint := again(f.runner, &f.Setup, job.Seed, of.File)
		if f.again != "" {
			hint = "to repeat the random choices: " + f.again
		}
		_, _ = fmt.Fprint(r.std.Out, hint, "\n", lookAgain(f.runner, &f.Setup, of, run))
		r.failed = append(r.failed, title)
		return !f.untilFailure
	}
	return true
}

// run runs a job, and shows it. The run is nil if nothing was started.
func (r *runs) run(ctx context.Context, std cmdline.Stdio, job *runner.Job, title string) (*record.Run, error) {
	if job.Logs != "" {
		if err := os.MkdirAll(job.Logs, 0o700); err != nil {
			return nil, cmdline.Wrong(fmt.Errorf("--logs: %w", err))
		}
	}
	screen := terminal.New(std.Out, cmdline.Colored("auto", cmdline.IsTerminal(std.Out)))
	head := r.head(job)
	if r.many {
		head.Title = title
	}
	followers := []func(record.Change){screen.Follow}
	var p *prompt.Prompt
	if r.flags.hands.flag() != "" {
		p = r.byHand(job)
		followers = append(followers, func(c record.Change) {
			if c.Event != nil { // the screen shows all else
				p.Follow(c)
			}
		})
	}
	seen := r.audience.begin(head, title, followers...)
	job.Book = seen.book
	job.Book.Verbose = r.flags.Verbose
	job.Join = func(c *suite.Coordinator, bootstrap string) {
		waiting := c.Waiting
		seen.waiting.Store(&waiting)
		if p != nil {
			p.Join(c, bootstrap, p.Follow)
		}
	}
	err := exitOf(r.flags.runner.Run(ctx, job))
	if p != nil {
		p.Close()
	}
	run := job.Book.Run()
	if run.Over {
		screen.Summary(run)
		err = errors.Join(err, writeEventLogs(job.Logs, run))
	}
	seen.over(err)
	if !run.Over {
		return nil, err
	}
	return run, err
}

// head describes a run before it begins.
func (s *session) head(job *runner.Job) record.Run {
	of := job.Suite
	return record.Run{
		Suite: of.Name, File: of.File, Tags: of.Tags, Peers: of.Peers, Runner: s.flags.name, Seed: job.Seed, Version: daemon.VersionLine(),
		Start: time.Now(), Gossip: gossipOf(of),
	}
}

func gossipOf(s *suite.Suite) record.Gossip {
	g := record.Gossip{Profile: s.Profile()}
	if t, err := membership.Profile(g.Profile); err == nil {
		g.Interval, g.Fanout = t.GossipInterval, t.GossipNodes
	}
	return g
}

// folder returns the subfolder for the files of a run; "" if there is only one run.
func (r *runs) folder(of *suite.Suite, round int) string {
	if !r.many {
		return ""
	}
	return fmt.Sprintf("%s-%d", r.folders[of], round)
}

// folderNames returns a unique folder name for each suite.
func folderNames(suites []*suite.Suite) map[*suite.Suite]string {
	out, taken := map[*suite.Suite]string{}, map[string]bool{}
	for _, s := range suites {
		name := plain(s.Name)
		for n := 2; taken[name]; n++ {
			name = fmt.Sprintf("%s_%d", plain(s.Name), n)
		}
		taken[name], out[s] = true, name
	}
	return out
}

// plain replaces the characters of a name that not every file system allows.
func plain(name string) string {
	return regexp.MustCompile(`[^a-zA-Z0-9_-]`).ReplaceAllString(name, "-")
}

func (r *runs) summary() {
	if !r.many {
		return
	}
	_, _ = fmt.Fprintf(r.std.Out, "%d of %s passed\n", r.done-len(r.failed), command.Counted(r.done, "run"))
	for _, title := range r.failed {
		_, _ = fmt.Fprintln(r.std.Out, "  failed:", command.Clean(title))
	}
}
