package fast

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// envWatch finds out whether applications have read the variables that a suite sets with "env"
// lines. All peers share one process, so they get these variables only through app.Getenv.
type envWatch struct {
	read       sync.Map    // the names that applications have passed to app.Getenv
	started    atomic.Bool // an application has started
	stepFailed atomic.Bool // a step of the suite has failed
}

// getter returns the function behind app.Getenv, for a peer with these variables as NAME=VALUE. The
// peer does not see the environment of this process, which all peers share.
func (w *envWatch) getter(env []string) func(name string) string {
	values := map[string]string{}
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}
	return func(name string) string {
		w.read.Store(name, true)
		return values[name]
	}
}

// check returns an error if env has a variable that no peer has read with app.Getenv.
// The application may use os.Getenv instead, and the run has then tested another variant.
func (w *envWatch) check(env []string) error {
	if w.stepFailed.Load() && !w.started.Load() {
		return nil // the run has failed before an application could read them all
	}
	var unread []string
	for _, variable := range env {
		name, _, _ := strings.Cut(variable, "=")
		if _, read := w.read.Load(name); !read && !slices.Contains(unread, name) {
			unread = append(unread, name)
		}
	}
	if len(unread) == 0 {
		return nil
	}
	return fmt.Errorf("env %s had no effect: all peers share one process, so os.Getenv does not see it; "+
		"call app.Getenv(peer, %q) instead, or use --runner sim without --fast (in go test, add -labseed 1)",
		strings.Join(unread, ", "), unread[0])
}
