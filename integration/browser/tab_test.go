package browser

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// picturesEnv is an environment variable with a directory. Tests save screenshots there for people to
// check.
const picturesEnv = "PEERLAB_PICTURES"

// tab is a page in the browser. It records errors and requests.
type tab struct {
	t        testing.TB
	ctx      context.Context
	mu       sync.Mutex
	trouble  []string // guarded by mu
	requests []string // guarded by mu
}

// openTab opens an empty page, which closes at the end of the test.
func openTab(t testing.TB, width, height int64) *tab {
	t.Helper()
	ctx, cancel := context.WithTimeout(startBrowser(t), 5*time.Minute)
	t.Cleanup(cancel)
	ctx, _ = chromedp.NewContext(ctx)
	t.Cleanup(func() {
		if err := chromedp.Cancel(ctx); err != nil {
			t.Logf("close the tab: %v", err)
		}
	})
	b := &tab{t: t, ctx: ctx}
	if err := chromedp.Listen(ctx, b.hear); err != nil {
		t.Fatal(err)
	}
	call(b, log.Enable, cdp.Empty{})
	call(b, network.Enable, network.EnableParams{})
	call(b, runtime.Enable, cdp.Empty{})
	b.size(width, height)
	return b
}

func (b *tab) hear(e any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch e := e.(type) {
	case *log.EventEntryAdded:
		b.trouble = append(b.trouble, fmt.Sprintf("%s: %s %s", e.Entry.Level, e.Entry.Text, e.Entry.URL))
	case *runtime.EventExceptionThrown:
		what := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			what += " " + e.ExceptionDetails.Exception.Description
		}
		b.trouble = append(b.trouble, what)
	case *runtime.EventConsoleAPICalled:
		b.trouble = append(b.trouble, fmt.Sprintf("console.%s: %v", e.Type, e.Args))
	case *network.EventRequestWillBeSent:
		b.requests = append(b.requests, e.Request.URL)
	}
}

// do runs one action in the page.
func do[T any](b *tab, action chromedp.Action[T]) T {
	b.t.Helper()
	out, err := chromedp.Run(b.ctx, action)
	if err != nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.t.Fatalf("%v; the page said %q", err, b.trouble)
	}
	return out
}

// call sends a command of the browser's protocol.
func call[P, R any](b *tab, command cdp.Command[P, R], params P) {
	b.t.Helper()
	if _, err := chromedp.Call(b.ctx, command, params); err != nil {
		b.t.Fatal(err)
	}
}

func (b *tab) size(width, height int64) {
	b.t.Helper()
	call(b, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1})
}

// eval evaluates an expression in the page.
func eval[T any](b *tab, js string) T {
	b.t.Helper()
	return do(b, chromedp.Evaluate[T](js))
}

// open shows a page and waits until its script has drawn everything; it returns how long that took.
func (b *tab) open(url string) time.Duration {
	b.t.Helper()
	begin := time.Now()
	do(b, chromedp.Navigate(url))
	do(b, chromedp.WaitReady(chromedp.CSS(`html[data-ready="yes"]`)))
	b.frames()
	return time.Since(begin)
}

// frames waits until the latest changes are on the screen, even if the page loads again meanwhile.
func (b *tab) frames() {
	b.t.Helper()
	const js = `new Promise(r => requestAnimationFrame(() => requestAnimationFrame(() => r(true))))`
	for {
		_, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](js, chromedp.EvalAwaitPromise))
		if err == nil {
			return
		}
		if !strings.Contains(err.Error(), "target navigated") {
			b.t.Fatal(err)
		}
	}
}

func (b *tab) scheme(dark bool) {
	b.t.Helper()
	value := "light"
	if dark {
		value = "dark"
	}
	call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: value}}})
	b.frames()
}

// picture saves a screenshot of the whole page in the directory from picturesEnv.
func (b *tab) picture(name string) {
	b.t.Helper()
	b.frames()
	png := do(b, chromedp.FullScreenshot(100))
	if dir := os.Getenv(picturesEnv); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, name+".png"), png, 0o600); err != nil {
			b.t.Error(err)
		}
	}
	if len(png) < 10_000 {
		b.t.Errorf("picture %s has only %d bytes, so it is probably empty", name, len(png))
	}
}

// quiet fails the test if the page has logged anything, or has requested a URL that does not begin
// with allowed.
func (b *tab) quiet(allowed string) {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.trouble {
		b.t.Errorf("the page complained: %s", s)
	}
	for _, url := range b.requests {
		if !strings.HasPrefix(url, allowed) && !strings.HasPrefix(url, "data:") {
			b.t.Errorf("the page requested %s, which the test does not allow", url)
		}
	}
}

// click clicks on the first element that matches a selector.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.follow(selector)
	b.frames()
}

// follow clicks on a link. It does not wait for the next page; use waitFor.
func (b *tab) follow(selector string) {
	b.t.Helper()
	do(b, chromedp.Click(chromedp.CSS(selector)))
}

// press focuses an element and presses keys.
func (b *tab) press(selector, keys string) {
	b.t.Helper()
	do(b, chromedp.Focus(chromedp.CSS(selector)))
	do(b, chromedp.KeyEvent(keys))
	b.frames()
}

// waitFor waits until a JavaScript expression is true, on this page or the next.
func (b *tab) waitFor(js string) {
	b.t.Helper()
	for b.ctx.Err() == nil {
		ok, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](js))
		if err == nil && ok {
			return
		}
		select {
		case <-b.ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
	b.t.Fatalf("%s never became true", js)
}

// pageOf writes the page of a run to a file, and returns its URL.
func pageOf(t testing.TB, r *record.Run) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), report.FilePage)
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := report.WritePage(f, r); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	return "file://" + path
}
