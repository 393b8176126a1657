// Package browser tests the pages of reports in Chromium.
package browser

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"peerlab.example/peerlab/internal/testkit/need"
)

const ms = time.Millisecond

// browser is shared by all tests. The first test that opens a tab starts it.
var browser struct {
	once sync.Once
	ctx  context.Context
	err  error
}

func TestMain(m *testing.M) {
	code := m.Run()
	if browser.ctx != nil {
		_ = chromedp.Cancel(browser.ctx) // ends the browser and deletes its data
	}
	os.Exit(code)
}

// startBrowser returns the context of the browser. If Chromium is not installed, it skips the test.
// In CI as root it fails the test instead, because CI installs Chromium.
func startBrowser(t testing.TB) context.Context {
	t.Helper()
	browser.once.Do(func() {
		options := append(chromedp.DefaultExecAllocatorOptions[:],
			chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WSURLReadTimeout(2*time.Minute))
		ctx, _ := chromedp.NewExecAllocator(context.Background(), options...)
		browser.ctx, _ = chromedp.NewContext(ctx)
		browser.err = chromedp.Do(browser.ctx)
	})
	if errors.Is(browser.err, exec.ErrNotFound) {
		need.Provided(t, fmt.Errorf("%w (Debian: apt-get install chromium)", browser.err))
	}
	if browser.err != nil {
		t.Fatal(browser.err)
	}
	return browser.ctx
}
