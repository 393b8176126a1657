package coordinator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/report/terminal"
)

// runDisplay shows the progress of a session's runs, on the terminal and in browsers.
type runDisplay struct {
	line *terminal.Line // nil without a terminal
	site *report.Site   // nil without --ui
	log  io.Writer      // gets periodic status lines if there is no terminal; may be nil

	terminalMu sync.Mutex // held during refresh, and while a prompt uses the terminal

	mu               sync.Mutex
	active           []*displayedRun // guarded by mu
	finished, failed int             // guarded by mu; the numbers of finished and of failed runs
}

// displayedRun is a run in progress on a runDisplay.
type displayedRun struct {
	display *runDisplay
	name    string
	began   time.Time
	book    *record.Book
	page    *report.LivePage                // nil without a site
	steps   int                             // the number of finished steps at the last call of logQuietRuns
	waiting atomic.Pointer[func() []string] // returns the peers that the run waits for; may be nil
}

// newStatusLine adds a status line to the terminal. The returned streams print above the line.
// Without a terminal, the line is nil.
func newStatusLine(std cmdline.Stdio) (*terminal.Line, cmdline.Stdio) {
	file, ok := std.Out.(*os.File)
	if !ok || !cmdline.IsTerminal(file) || os.Getenv("TERM") == "dumb" {
		return nil, std
	}
	line := terminal.NewLine(file, cmdline.Colored("auto", true))
	std.Out = line
	if cmdline.IsTerminal(std.Err) {
		std.Err = line.WriterAbove(std.Err)
	}
	return line, std
}

// refreshInterval is the time between updates of the status.
const refreshInterval = 125 * time.Millisecond

// start shows the status of the runs until stop is called.
func (d *runDisplay) start() (stop func()) {
	stopRefresh, stopLog := func() {}, func() {}
	if d.line != nil || d.site != nil {
		stopRefresh = sleep.Repeat(context.Background(), refreshInterval, func(context.Context) { d.refresh() })
	}
	if d.line == nil && d.log != nil {
		stopLog = sleep.Repeat(context.Background(), heartbeatInterval, func(context.Context) { d.logQuietRuns() })
	}
	return func() {
		stopRefresh()
		stopLog()
		d.line.Set("")
	}
}

// heartbeatInterval is the time between log lines which show that a long step or run is still
// going.
const heartbeatInterval = 30 * time.Second

// logQuietRuns prints the status of each run that has printed no step since the last call.
func (d *runDisplay) logQuietRuns() {
	active := d.running()
	for _, s := range active {
		run, name := s.book.Run(), ""
		if len(active) > 1 {
			name = phrase.Clean(s.name)
		}
		// Steps inside a "repeat" block have a Round. They do not count, because they may not have
		// been printed.
		printedStep := slices.ContainsFunc(run.Steps[min(s.steps, len(run.Steps)):], func(step record.Step) bool {
			return step.Round == ""
		})
		quiet := !printedStep && time.Since(s.began) >= heartbeatInterval/2
		if status := terminal.Status(run, nil); quiet && status != "" {
			_, _ = fmt.Fprintln(d.log, terminal.Join(terminal.Elapsed(time.Since(s.began)), name, status))
		}
		s.steps = len(run.Steps)
	}
}

func (d *runDisplay) running() []*displayedRun {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.active)
}

// startedFraction returns the fraction of peers that have started, or 0 unless exactly one run is
// active.
func (d *runDisplay) startedFraction() float64 {
	if going := d.running(); len(going) == 1 {
		return fractionStarted(going[0].book.Run())
	}
	return 0
}

// pause removes the status until resume is called.
func (d *runDisplay) pause() (resume func()) {
	d.terminalMu.Lock()
	d.line.Set("")
	return d.terminalMu.Unlock
}

// refresh updates the status line and the live pages.
func (d *runDisplay) refresh() {
	d.terminalMu.Lock()
	defer d.terminalMu.Unlock()
	d.mu.Lock()
	active, finished, failed := slices.Clone(d.active), d.finished, d.failed
	d.mu.Unlock()
	line := ""
	for _, s := range active {
		var waiting []string
		if w := s.waiting.Load(); w != nil {
			waiting = (*w)()
		}
		status := terminal.Status(s.book.Run(), waiting)
		if s.page != nil {
			s.page.Now(status)
		}
		line = terminal.Join(terminal.Elapsed(time.Since(s.began)), status)
	}
	if len(active) > 1 {
		line = parallelStatus(active, finished, failed)
	}
	d.line.Set(line)
}

// parallelStatus returns the status of several parallel runs.
func parallelStatus(active []*displayedRun, finished, failed int) string {
	names := phrase.Each(active, func(s *displayedRun) string {
		return phrase.Clean(s.name) + " " + terminal.Elapsed(time.Since(s.began))
	})
	return terminal.Join(fmt.Sprintf("%d runs finished, %d failed", finished, failed),
		fmt.Sprintf("%d running: %s", len(active), strings.Join(names, ", ")))
}

// begin shows a new run. head describes the run, and followers get its changes. The caller must
// call displayedRun.finish when the run ends.
func (d *runDisplay) begin(head record.Run, name string, followers ...func(record.Change)) *displayedRun {
	s := &displayedRun{display: d, name: name, began: time.Now()}
	if d.site != nil {
		s.page = d.site.Begin(&head, name)
		followers = append(followers, s.page.Follow)
	}
	s.book = record.New(head, followers...)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.active = append(d.active, s)
	return s
}

// finish shows the result of the run, and removes it from the status line. reproduce has the
// commands that reproduce a failed run, for its web page.
func (s *displayedRun) finish(err error, reproduce ...string) {
	run := s.book.Run()
	run.Reproduce = reproduce
	if s.page != nil {
		s.page.Finish(run, err)
	}
	a := s.display
	a.mu.Lock()
	a.active = slices.DeleteFunc(a.active, func(o *displayedRun) bool { return o == s })
	a.finished++
	if err != nil || !run.OK() {
		a.failed++
	}
	a.mu.Unlock()
	a.refresh() // remove the old status line below the result
}

func newServe(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	f := runFlags{serveAfterRuns: true}
	cmd := &cobra.Command{
		Use:   "serve SUITE|DIR…",
		Short: "run suites, and watch them in a browser",
		Long: "Runs suites like \"peerlab run\", and shows their reports in a browser while they run. The\n" +
			"pages stay until Ctrl-C.",
		Example: "  peerlab coordinator serve --runner process --ui 127.0.0.1:7790 examples/first.lab\n" +
			"  peerlab coordinator serve --watch examples/first.lab\n" +
			"  peerlab coordinator serve --repeat 20 --keep-going examples",
	}
	return runCommand(cmd, std, &f, apps, "127.0.0.1:0")
}

// startUI serves the pages of the runs. stop ends all streams and the server.
func (s *session) startUI(ctx context.Context) (stop func() error, err error) {
	f, site := s.flags, report.NewSite()
	server, err := ServePages(ctx, f.Security, "--ui", f.ui, site, f.Log)
	if err != nil {
		return nil, err
	}
	s.display.site, s.url = site, server.URL()+"/"
	_, port, _ := net.SplitHostPort(server.Addr())
	f.ui = net.JoinHostPort(network.HostOf(f.ui), port) // --watch passes this on, so that a rebuilt program keeps the port
	_, _ = fmt.Fprintf(s.std.Out, "serving runs on %s: %s\n", server.Addr(), s.url)
	return func() error {
		site.Close()
		return ClosePages(server)
	}, nil
}

// ServePages serves pages at addr. If a token is configured, browsers must present it. flag is the
// name of the flag that addr came from, for error messages.
func ServePages(
	ctx context.Context, s *daemon.Security, flag, addr string, pages http.Handler, log zerolog.Logger,
) (*daemon.HTTPServer, error) {
	pages = s.Guard(pages)
	if !s.ServesTLS() {
		host := network.HostOf(addr)
		pages = daemon.GuardHost(func(name string) bool { return isOwnHostname(host, name) }, pages)
	}
	server, err := daemon.StartHTTP(ctx, network.System(), s, flag, addr, pages, log)
	if err != nil {
		return nil, cmdline.BindError(fmt.Errorf("%s: %w", flag, err))
	}
	return server, nil
}

// ClosePages ends a server, after a short wait for open requests.
func ClosePages(server *daemon.HTTPServer) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	return server.Close(ctx)
}

// isOwnHostname reports whether name, from the Host header of a request, refers to this server.
// listenHost is the host at which it listens. Requests for other names are rejected, because a web
// site could point its own name to this server (DNS rebinding). IP addresses are safe.
func isOwnHostname(listenHost, name string) bool {
	if daemon.LoopbackHost(name) || daemon.LoopbackHost(listenHost) {
		return daemon.LoopbackHost(name)
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return true
	}
	own, err := os.Hostname()
	return strings.EqualFold(name, listenHost) || err == nil && strings.EqualFold(name, own)
}

// keepServing reports err, the error of the runs, and then serves the pages until ctx ends.
func (s *session) keepServing(ctx context.Context, err error) error {
	if e, ok := errors.AsType[cmdline.Exit](err); cmdline.Interrupted(ctx) != nil || ok && e.Code == cmdline.Usage {
		return err
	}
	if err != nil {
		err = cmdline.Exit{Code: cmdline.PrintError(s.std.Err, err)}
	}
	_, _ = fmt.Fprintf(s.std.Out, "serving the reports at %s until Ctrl-C\n", s.url)
	<-ctx.Done()
	return err
}
