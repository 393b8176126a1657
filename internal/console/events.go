package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/sleep"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// EventSource subscribes to the events of a peer. The subscription is active when EventSource
// returns, and ends with ctx. If kinds is empty, the stream has events of all kinds.
type EventSource func(ctx context.Context, kinds []string) (EventStream, error)

// EventStream returns the next event, and how many events before it were lost because the reader
// was slow.
type EventStream func() (e *eventv1.Event, missed uint64, err error)

// LogEvents returns the EventSource of a log in this process.
func LogEvents(log *event.Log) EventSource {
	return func(ctx context.Context, kinds []string) (EventStream, error) {
		r := log.Read(log.Last())
		return func() (*eventv1.Event, uint64, error) {
			var missed uint64
			for {
				e, m, err := r.Next(ctx)
				missed += m
				if err != nil || len(kinds) == 0 || slices.Contains(kinds, event.Kind(e)) {
					return e, missed, err
				}
			}
		}, nil
	}
}

// ClientEvents returns the EventSource of a remote peer.
func ClientEvents(client eventv1.EventServiceClient) EventSource {
	return func(ctx context.Context, kinds []string) (EventStream, error) {
		stream, err := client.WatchEvents(ctx, &eventv1.WatchEventsRequest{Kinds: kinds, NewOnly: true})
		if err == nil {
			_, err = stream.Header() // the header arrives when the subscription is active
		}
		if err != nil {
			return nil, callError(ctx, err)
		}
		return func() (*eventv1.Event, uint64, error) {
			m, err := stream.Recv()
			if err != nil {
				return nil, 0, callError(ctx, err)
			}
			return m.GetEvent(), m.GetMissed(), nil
		}, nil
	}
}

// eventFeed runs one subscription to events in a background goroutine, and lets it be replaced or
// stopped.
type eventFeed struct {
	mu     sync.Mutex
	kinds  []string           // guarded by mu, like all below; empty for all kinds
	cancel context.CancelFunc // nil before the first start
	done   chan struct{}      // closed when the goroutine has ended
}

// showing returns whether the feed runs, and for which kinds.
func (f *eventFeed) showing() (on bool, kinds []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	select {
	case <-f.done:
		return false, nil
	default:
		return f.cancel != nil, f.kinds
	}
}

// start replaces the running feed. parent limits only the time to subscribe. The new feed runs
// until stop.
func (f *eventFeed) start(parent context.Context, events EventSource, kinds []string, run func(ctx context.Context, next EventStream)) error {
	ctx, cancel := context.WithCancel(context.Background())
	detach := context.AfterFunc(parent, cancel)
	next, err := events(ctx, kinds)
	if !detach() && err == nil {
		err = context.Cause(parent)
	}
	if err != nil {
		cancel()
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end()
	done := make(chan struct{})
	f.cancel, f.done, f.kinds = cancel, done, kinds
	go func() {
		defer close(done)
		run(ctx, next)
	}()
	return nil
}

func (f *eventFeed) stop() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.end()
}

// end stops the feed. The caller holds mu.
func (f *eventFeed) end() {
	if f.cancel != nil {
		f.cancel()
		<-f.done
	}
}

// showEvents prints the peer's events of these kinds from now on, for the command "events on".
func (s *Session) showEvents(ctx context.Context, kinds []string) error {
	if s.Events == nil {
		return errors.New("this console has no events")
	}
	return s.feed.start(ctx, s.Events, kinds, func(ctx context.Context, next EventStream) {
		err := s.showAll(next, func(e *eventv1.Event) { s.Output.Println(eventLine(e, s.Format())) })
		if ctx.Err() == nil {
			s.Output.Println("the event stream closed: " + err.Error())
		}
	})
}

// showAll shows the events of a stream until it ends.
func (s *Session) showAll(next EventStream, show func(*eventv1.Event)) error {
	for {
		e, missed, err := next()
		if err != nil {
			return err
		}
		if missed > 0 {
			s.Output.Println(fmt.Sprintf("… skipped %d events: the console could not keep up", missed))
		}
		show(e)
	}
}

// reconnectDelay is how long FollowShown waits before it reconnects.
const reconnectDelay = 2 * time.Second

// FollowShown prints the lines that a remote peer shows to its own user, such as chat messages. The
// peer logs each as an event "shown". It goes on until Close, and reconnects if the connection is
// lost. ctx limits only the first connection.
func (s *Session) FollowShown(ctx context.Context) error {
	kinds := []string{"shown"}
	return s.shown.start(ctx, s.Events, kinds, func(ctx context.Context, next EventStream) {
		for ctx.Err() == nil {
			if next != nil {
				_ = s.showAll(next, func(e *eventv1.Event) { s.Output.Show(e.GetShown().GetText()) })
			}
			if sleep.For(ctx, reconnectDelay) == nil {
				next, _ = s.Events(ctx, kinds)
			}
		}
	})
}

// eventLine formats an event as a line for people, or as JSON if programs read the results.
func eventLine(e *eventv1.Event, format command.Format) string {
	kind, fields, at := event.Kind(e), event.Fields(e), e.GetTime().AsTime().Local()
	if format != command.FormatTable {
		all := map[string]any{"kind": kind, "node": e.GetNode(), "seq": e.GetSeq(), "time": at.Format(time.RFC3339Nano), "fields": fields}
		line, _ := json.Marshal(all) // never fails for strings and numbers
		return string(line)
	}
	parts := []string{at.Format("15:04:05.000"), kind}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if v := fields[name]; v != "" && v != "0" {
			parts = append(parts, name+"="+command.Quote(v))
		}
	}
	return strings.Join(parts, " ")
}
