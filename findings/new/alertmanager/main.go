// Command alertmanager is a lab for peers that share silences, as replicas of Alertmanager do. It
// uses Alertmanager's package silence, but sends the silences through the lab.
package main

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/alertmanager/silence"
	pb "github.com/prometheus/alertmanager/silence/silencepb"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/types/known/timestamppb"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(func() app.App { return &replica{} }) }

// retention is how long a replica remembers an expired silence. Alertmanager's default is 5 days.
const retention = 10 * time.Minute

type replica struct{ running atomic.Pointer[server] }

// server has the state between Start and Stop.
type server struct {
	*silence.Silences
	peer app.Peer
	stop chan struct{}
	done chan struct{} // closed when the silences are saved
}

func (r *replica) Name() string { return "am" }

func (r *replica) Start(_ context.Context, p app.Peer) error {
	dir, err := p.Dir()
	if err != nil {
		return err
	}
	file := filepath.Join(dir, "silences")
	silences, err := silence.New(silence.Options{SnapshotFile: file, Retention: retention, Metrics: prometheus.NewRegistry()})
	if err != nil {
		return err
	}
	silences.SetBroadcast(func(b []byte) { _ = p.Broadcast(b) })
	s := &server{silences, p, make(chan struct{}), make(chan struct{})}
	r.running.Store(s)
	go func() {
		defer close(s.done)
		s.Maintenance(time.Minute, file, s.stop, nil)
	}()
	go s.sync()
	return nil
}

func (r *replica) Stop(context.Context) error {
	s := r.running.Swap(nil)
	close(s.stop)
	<-s.done
	return nil
}

// sync sends all silences to the others every 10 s. Alertmanager's package cluster does the same
// with one of them.
func (s *server) sync() {
	for {
		if b, err := s.MarshalBinary(); err == nil && len(b) > 0 {
			for _, m := range s.peer.Members() {
				if !m.Self && m.Live() {
					_ = s.peer.Post(m, b, nil)
				}
			}
		}
		select {
		case <-time.After(10 * time.Second):
		case <-s.stop:
			return
		}
	}
}

// Receive is called when another replica sends silences.
func (r *replica) Receive(_ app.Member, b []byte) {
	if s := r.running.Load(); s != nil {
		_ = s.Merge(b)
	}
}

func (r *replica) Commands() []app.Spec {
	command := func(name, summary string, run func(context.Context, *server) (any, error)) app.Spec {
		return app.Spec{Name: name, Summary: summary, Example: name, Run: func(ctx context.Context, _ *app.Env, _ app.Args) (any, error) {
			if s := r.running.Load(); s != nil {
				return run(ctx, s)
			}
			return nil, app.ErrNotStarted
		}}
	}
	return []app.Spec{
		command("am silence", "silence the alert Disk for a year", func(ctx context.Context, s *server) (any, error) {
			return nil, s.Set(ctx, &pb.Silence{
				MatcherSets: []*pb.MatcherSet{{Matchers: []*pb.Matcher{{Name: "alertname", Pattern: "Disk"}}}},
				EndsAt:      timestamppb.New(time.Now().AddDate(1, 0, 0)),
			})
		}),
		command("am expire", "expire all active silences", func(ctx context.Context, s *server) (any, error) {
			all, _, err := s.Query(ctx, silence.QState(silence.SilenceStateActive))
			for _, one := range all {
				err = errors.Join(err, s.Expire(ctx, one.Id))
			}
			return nil, err
		}),
		command("am active", "show the number of active silences", func(ctx context.Context, s *server) (any, error) {
			all, _, err := s.Query(ctx, silence.QState(silence.SilenceStateActive))
			return len(all), err
		}),
	}
}
