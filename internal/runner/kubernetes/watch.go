package kubernetes

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/system/proctree"
)

// watch is one run of "kubectl get pods --watch", which prints all pods and then each change. A
// cluster ends a watch within an hour, or when it has forgotten some changes (410 Gone). The next
// watch begins with all pods again, so it misses no state.
type watch struct {
	began   time.Time
	stop    context.CancelFunc
	running sync.WaitGroup

	mu   sync.Mutex
	seen map[string]pod // guarded by mu; by name, with the deleted ones; nil after the end
}

// watch starts a watch. It does not report errors, because refresh then falls back to listing the
// pods.
func (j *job) watch(ctx context.Context) *watch {
	ctx, stop := context.WithCancel(ctx)
	w := &watch{began: time.Now(), stop: stop, seen: map[string]pod{}}
	cmd := j.cluster.command(ctx, append(j.getPodsArgs(), "--watch", "--output-watch-events")...)
	events, out := io.Pipe()
	cmd.Stdout = out
	w.running.Go(func() {
		// proctree makes sure that kubectl exits even if this process is killed.
		if tree, err := proctree.Start(cmd, proctree.Options{}); err == nil {
			<-tree.Gone()
		}
		_ = out.Close()
	})
	w.running.Go(func() {
		w.read(events)
		stop()
		_ = events.Close()
	})
	return w
}

// read takes events until their end, or until one is an error.
func (w *watch) read(events io.Reader) {
	decoder := json.NewDecoder(events)
	for {
		var e struct {
			Type   string
			Object pod
		}
		if decoder.Decode(&e) != nil || e.Type == "ERROR" {
			break
		}
		e.Object.deleted = e.Type == "DELETED"
		w.mu.Lock()
		w.seen[e.Object.Metadata.Name] = e.Object
		w.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen = nil
}

// pods returns the pods that exist, in the order of their names. awaited names the pods that the
// caller expects. ok is false if the watch has ended, has seen no pod, or has not seen an awaited
// one, which may have been deleted before the watch began.
func (w *watch) pods(awaited []string) (all []pod, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.seen) == 0 || slices.ContainsFunc(awaited, func(name string) bool { return w.seen[name].Metadata.Name == "" }) {
		return nil, false
	}
	for _, name := range slices.Sorted(maps.Keys(w.seen)) {
		if p := w.seen[name]; !p.deleted {
			all = append(all, p)
		}
	}
	return all, true
}

func (w *watch) ended() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen == nil
}

// close ends kubectl, and waits for it.
func (w *watch) close() {
	w.stop()
	w.running.Wait()
}
