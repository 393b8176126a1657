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
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/cli/prompt"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report/terminal"
	"peerlab.example/peerlab/internal/testcoord/interp"
	"peerlab.example/peerlab/internal/testcoord/lab"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// runBatch runs the selected suites, and collects the results. A round is one pass over all suites;
// --repeat and --until-failure ask for several.
type runBatch struct {
	*session
	suites []*suite.Suite
	many   bool // more than one run
	// dirNames has a name for each suite. The directory of a run is called NAME-ROUND.
	dirNames    map[*suite.Suite]string
	unstartable sync.Map // a set of the suites that could not start; they get no further rounds

	mu      sync.Mutex
	done    int          // guarded by mu; runs that passed or failed, but were not interrupted
	failed  []string     // guarded by mu; descriptions of failed runs
	err     error        // guarded by mu; the first error that prevented a run
	reports reportWriter // guarded by mu
}

// runAll runs each suite in each round, and waits for all runs.
func (r *runBatch) runAll(ctx context.Context) {
	if r.display.site != nil {
		r.display.site.Expect(r.many) // with many runs, the web UI starts at their index
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var running errgroup.Group
	running.SetLimit(r.flags.parallel)
	rounds := r.flags.rounds()
	endless := rounds == 0
	for round := 1; ctx.Err() == nil && (endless || round <= rounds); round++ {
		for _, testSuite := range r.suites {
			running.Go(func() error {
				if _, skip := r.unstartable.Load(testSuite); skip || ctx.Err() != nil {
					return nil
				}
				if goOn := r.runSuite(ctx, testSuite, round); !goOn {
					cancel()
				}
				return nil
			})
		}
	}
	_ = running.Wait()
}

// runSuite runs a suite, and reports whether the session should continue.
func (r *runBatch) runSuite(ctx context.Context, testSuite *suite.Suite, round int) bool {
	f, std := r.flags, r.std
	var buffered bytes.Buffer
	if f.parallel > 1 {
		std.Out = &buffered // parallel runs would mix their output
	}
	// If two suites have the same name, the title gets the suffix of the directory, such as _2.
	title := testSuite.Name + strings.TrimPrefix(r.dirNames[testSuite], safeFileName(testSuite.Name))
	if f.rounds() != 1 {
		title = fmt.Sprintf("%s, round %d", title, round)
		_, _ = fmt.Fprintf(std.Out, "-- round %d of %s\n", round, phrase.Clean(testSuite.Name))
	}
	job := &lab.Job{Setup: f.setupOf(testSuite), Suite: testSuite, Seed: f.seedOf(testSuite, round), Out: std.Out}
	if f.logs != "" {
		job.Logs = filepath.Join(f.logs, r.runDir(testSuite, round))
	}
	if f.store != nil { // "maelstrom test" has its own directory for each run
		job.Logs = f.store.Begin(testSuite.Name, testSuite.Peers, time.Now())
	}
	run, err := r.run(ctx, std, job, title)
	dumpErr := r.writeDump(ctx, job, run, round)
	interrupted := err != nil && ctx.Err() != nil
	if err != nil && !interrupted {
		run = r.recordOfError(run, err, job, title) // never nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, _ = r.std.Out.Write(buffered.Bytes())
	var reportErr error
	if run != nil {
		reportErr = r.reports.add(run, r.runDir(testSuite, round), title)
	}
	// After Ctrl-C, errors are only its consequence, and are dropped. With --keep, however, Ctrl-C
	// is the normal way to end, so errors still count.
	if ctx.Err() == nil || f.interactive.keptPeers.Load() {
		r.err = cmp.Or(r.err, errors.Join(err, reportErr, dumpErr))
	}
	if interrupted || reportErr != nil {
		return false
	}
	f.github.addRun(run)
	for _, line := range run.Reproduce {
		_, _ = fmt.Fprintln(r.std.Out, line)
	}
	r.done++
	if err != nil {
		r.failed = append(r.failed, title)
		r.unstartable.Store(testSuite, true)
		return !f.untilFailure
	}
	if !run.OK() {
		r.failed = append(r.failed, title)
		return !f.untilFailure
	}
	return true
}

// run runs a job, and shows it. The run is nil if its record was never finished, as when nothing
// could start.
func (r *runBatch) run(ctx context.Context, std cmdline.Stdio, job *lab.Job, title string) (*record.Run, error) {
	if job.Logs != "" {
		if err := os.MkdirAll(job.Logs, 0o700); err != nil {
			return nil, cmdline.UsageError(fmt.Errorf("--logs: %w", err))
		}
	}
	screen := terminal.New(std.Out, cmdline.Colored("auto", cmdline.IsTerminal(std.Out)))
	head := r.head(job)
	if r.many {
		head.Title = title
	}
	followers := []func(record.Change){screen.Follow}
	var p *prompt.Prompt
	if r.flags.interactive.wantsPrompt() {
		p = r.newJobPrompt(job)
		followers = append(followers, onlyEvents(p.Follow)) // screen prints all other changes
	}
	displayed := r.display.begin(head, title, followers...)
	job.Book = displayed.book
	job.Book.Verbose = r.flags.Verbose
	if r.flags.Verbose {
		announceCopies(job)
	} else if !r.flags.interactive.step {
		screen.FoldRepeats()
	}
	// The runner calls Join before the run begins. Waiting says what the current step waits for.
	job.Join = func(c *interp.Coordinator, bootstrap string) {
		waiting := c.Waiting
		displayed.waiting.Store(&waiting)
		if p != nil {
			p.Attach(c, bootstrap, p.Follow)
		}
	}
	err := withExitCode(r.flags.runnerOf(job.Suite).Run(ctx, job))
	if p != nil {
		p.Close()
	}
	run := job.Book.Run()
	if r.flags.store != nil {
		r.flags.store.End(std.Out, run, err)
	}
	if run.Over && err == nil && run.OK() && slices.ContainsFunc(job.Suite.Sources, isReproducer) {
		screen.Follow(record.Change{Note: "one seed proves no fix, because any change can make it pass; explore the original suite again"})
	}
	if run.Over {
		screen.Summary(run)
	}
	if run.Over && r.flags.logs != "" {
		err = errors.Join(err, writeEventLogs(job.Logs, run), writeFailedCommands(job.Logs, run))
	}
	// Only a run that has finished and failed gets commands to reproduce it.
	interrupted := err != nil && ctx.Err() != nil
	if run.Over && !interrupted && (err != nil || !run.OK()) {
		run.Reproduce = r.reproduce(job, run)
	}
	displayed.finish(err, run.Reproduce...)
	if !run.Over {
		return nil, err
	}
	return run, err
}

// onlyEvents returns a function that passes to follow only the changes that are events.
func onlyEvents(follow func(record.Change)) func(record.Change) {
	return func(c record.Change) {
		if c.Event != nil {
			follow(c)
		}
	}
}

// reproduce returns the lines with the commands that repeat and debug the run of a job.
func (r *runBatch) reproduce(job *lab.Job, run *record.Run) []string {
	if again := r.flags.reproduceCommand; again != nil { // the other commands need a suite file
		return append([]string{"to repeat the random choices: " + again(job.Seed)}, buildFlagsHint(r.flags.runner, job.Suite)...)
	}
	return reproduceLines(r.flags.runnerOf(job.Suite), job.Setup, job.Suite, job.Seed, run.FailureTime(), run)
}

// head returns the initial record of a job's run.
func (s *session) head(job *lab.Job) record.Run {
	return runHead(job.Suite, s.flags.runnerOf(job.Suite), job.Seed)
}

// runHead returns the initial record of a run: what is known before its first step.
func runHead(testSuite *suite.Suite, r runnerInfo, seed uint64) record.Run {
	return record.Run{
		Suite: testSuite.Name, File: testSuite.File, Tags: testSuite.Tags, Peers: testSuite.Peers,
		Runner: r.About().Name, Seed: seed, Version: daemon.VersionLine(),
		Start: time.Now(), Gossip: gossipOf(testSuite), Settings: settingsOf(r, testSuite), Strict: testSuite.Strict,
	}
}

// settingsOf returns the settings of a suite's runs.
func settingsOf(r runnerInfo, testSuite *suite.Suite) (s record.Settings) {
	if described, is := r.(interface {
		Settings(*suite.Suite) record.Settings
	}); is {
		s = described.Settings(testSuite)
	}
	if len(testSuite.Params) > 0 {
		s.Params = map[string]string{}
	}
	for _, p := range testSuite.Params {
		s.Params[p.Name] = p.Value
	}
	return s
}

// gossipOf returns the gossip settings of the membership profile that a suite selects.
func gossipOf(s *suite.Suite) record.Gossip {
	g := record.Gossip{Profile: s.Profile()}
	if t, err := membership.Profile(g.Profile); err == nil && !t.Off {
		g.Interval, g.Fanout, g.RetransmitMult = t.GossipInterval, t.GossipNodes, t.RetransmitMult
	}
	return g
}

// runDir returns the subdirectory for the files of a run; "" if there is only one run.
func (r *runBatch) runDir(testSuite *suite.Suite, round int) string {
	if !r.many {
		return ""
	}
	return fmt.Sprintf("%s-%d", r.dirNames[testSuite], round)
}

// uniqueDirNames returns a unique directory name for each suite.
func uniqueDirNames(suites []*suite.Suite) map[*suite.Suite]string {
	out, taken := map[*suite.Suite]string{}, map[string]bool{}
	for _, s := range suites {
		name := safeFileName(s.Name)
		for n := 2; taken[name]; n++ {
			name = fmt.Sprintf("%s_%d", safeFileName(s.Name), n)
		}
		taken[name], out[s] = true, name
	}
	return out
}

// safeFileName replaces the characters of a name that not every file system allows.
func safeFileName(name string) string {
	return regexp.MustCompile(`[^a-zA-Z0-9_-]`).ReplaceAllString(name, "-")
}

// summary prints how many runs passed and which failed, if there were several.
func (r *runBatch) summary() {
	if !r.many || len(r.suites) == 0 {
		return
	}
	_, _ = fmt.Fprintf(r.std.Out, "%d of %s passed\n", r.done-len(r.failed), phrase.Counted(r.done, "run"))
	for _, title := range r.failed {
		_, _ = fmt.Fprintln(r.std.Out, "  failed:", phrase.Clean(title))
	}
}

// announceCopies tells the user which files from the suite's directory are copied to the peers.
func announceCopies(job *lab.Job) {
	for _, p := range job.Suite.Project {
		who := cmp.Or(phrase.JoinFirst(p.Peers, 5, ", "), "each peer")
		job.Book.Write(record.Change{Say: fmt.Sprintf("%s gets a copy of %s as %s", who, p.From, p.Name)})
	}
	for _, c := range job.Suite.Copies {
		who, top := cmp.Or(c.Peer, "each peer"), c.Entries[0]
		job.Book.Write(record.Change{Say: fmt.Sprintf("%s gets a copy of %s as %s", who, top.From, top.Name)})
	}
}
