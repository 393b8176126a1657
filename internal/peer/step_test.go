package peer

import (
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
)

// TestEveryStepWhileInitWaits runs each command while init waits for a bootstrap service that is
// down. No command may hang. Steps fail with the reason, and commands that leave the group stop
// init.
func TestEveryStepWhileInitWaits(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.stopService()
		for _, s := range append(steps(), step{line: "member leave --timeout 1s"}, step{line: "member delete"}) {
			w := l.walker("lone")
			done := make(chan error, 1)
			go func() { done <- w.Init(context.Background(), t.Logf) }()
			<-time.After(10 * time.Second)
			start := time.Now()
			o := w.run.Execute(context.Background(), s.line, &app.Env{Out: io.Discard})
			if took := time.Since(start); took > 2*stepCheckInterval {
				t.Errorf("%s took %v, want at most %v", s.line, took, 2*stepCheckInterval)
			}
			waited := o.Err != nil && strings.Contains(o.Err.Error(), serviceAddr+", which does not answer; start the service, or stop waiting with member leave")
			out := slices.Contains([]string{"member leave", "member leave --timeout 1s", "member shutdown", "member delete"}, s.line)
			switch {
			case out && o.Err != nil:
				t.Errorf("%s failed: %v", s.line, o.Err)
			case out:
				if err := <-done; !errors.Is(err, ErrInterrupted) || w.state() != "configured" {
					t.Errorf("after %s, init ended with %v, and the peer is %s", s.line, err, w.state())
				}
				if o := w.run.Execute(context.Background(), s.line, &app.Env{Out: io.Discard}); o.Err == nil {
					t.Errorf("%s: no error the second time", s.line)
				}
			case !waited && isStep(s.line):
				t.Errorf("%s: got %v, want an error that names the bootstrap service", s.line, o.Err)
			}
			w.crash()
			if !out {
				_ = <-done // crash has stopped it
			}
		}
		l.startService()
	})
}

// isStep reports whether a command must wait while a step runs.
func isStep(line string) bool {
	return slices.Contains([]string{
		"member create", "member start", "member join", "member update", "member shutdown-transport",
		"bootstrap join", "bootstrap leave", "notes start", "notes stop", "init",
	}, line)
}

// TestStepsWaitForEachOther checks that a step waits for another step that makes progress, and that
// two commands that leave the group do not stop each other.
func TestStepsWaitForEachOther(t *testing.T) {
	inLab(t, func(l *testLab) {
		w := l.walker("alice")
		ctx, release, err := w.beginStep(context.Background(), false)
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error, 1)
		go func() { done <- w.run.Execute(context.Background(), "member create", &app.Env{Out: io.Discard}).Err }()
		<-time.After(10 * stepCheckInterval)
		release()
		if err := <-done; err != nil || ctx.Err() == nil {
			t.Errorf("member create returned %v, want nil; the context of the step before has the error %v, want one", err, ctx.Err())
		}
		ctx, release, err = w.beginStep(context.Background(), true)
		if err != nil {
			t.Fatal(err)
		}
		o := w.run.Execute(context.Background(), "member leave --timeout 3s", &app.Env{Out: io.Discard})
		if want := "another step of alice is still running: member leave gave up after 3s"; o.Err == nil || o.Err.Error() != want {
			t.Errorf("member leave while another step leaves: got %v, want %s", o.Err, want)
		}
		if ctx.Err() != nil {
			t.Errorf("member leave stopped another step that leaves the group: %v", context.Cause(ctx))
		}
		release()
	})
}

// TestInitStopsDuringJoin ends the context of init while the other member does not answer.
func TestInitStopsDuringJoin(t *testing.T) {
	inLab(t, func(l *testLab) {
		l.joined("alice")
		bob := l.peer("bob")
		if _, err := bob.faults.Set(network.Fault{Kind: network.Partition}); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		defer cancel()
		err := bob.Init(ctx, t.Logf)
		if !errors.Is(err, context.DeadlineExceeded) || bob.state() != "configured" || len(bob.app.heard()) > 0 {
			t.Errorf("init returned %v, and bob is %s; want an error, and that init is undone", err, bob.state())
		}
	})
}

// TestJoinTriesAgain gives member join the address of a member that starts later. Without a bootstrap
// service, the peers have no other way to find each other.
func TestJoinTriesAgain(t *testing.T) {
	inLab(t, func(l *testLab) {
		alone := func(c *Config, d *Deps) { c.Gossip, d.Bootstrap = strings.Replace(c.Gossip, ":0", ":7946", 1), nil }
		alice := l.joined("alice", alone)
		alice.mustDo("member join 10.0.0.3:7946")
		<-time.After(10 * time.Second)
		l.joined("bob", alone)
		alice.sees("alice", "bob")
	})
}

func TestFailedConfigureChangesNothing(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.peer("alice")
		before := alice.Gossip()
		if _, err := alice.do("member configure bind-port=7000 probe-timeout=1h"); err == nil || alice.Gossip() != before {
			t.Errorf("member configure returned %v and changed the gossip address from %s to %s, want an error and no change", err, before, alice.Gossip())
		}
	})
}

// TestJSONResults checks the JSON results of commands: field names are lower-case words, and an
// empty list is not null.
func TestJSONResults(t *testing.T) {
	inLab(t, func(l *testLab) {
		alice := l.joined("alice")
		key := regexp.MustCompile(`"([^"]*)":`)
		for _, line := range []string{"member list", "member info", "member local", "member health", "member update", "metrics", "bootstrap list", "bootstrap config", "fault list"} {
			result := alice.mustDo(line)
			for _, m := range key.FindAllStringSubmatch(result, -1) {
				if strings.Trim(m[1], "abcdefghijklmnopqrstuvwxyz_") != "" {
					t.Errorf("%s: field name %q is not a lower-case word", line, m[1])
				}
			}
			if strings.Contains(result, `"apps"`) && !strings.Contains(result, `"apps":["notes"]`) {
				t.Errorf("%s: the apps are not [notes] in %s", line, result)
			}
		}
		alice.mustDo("notes stop")
		if got := alice.mustDo("member info"); !strings.Contains(got, `"apps":[]`) {
			t.Errorf("after notes stop, the apps are not [] in %s", got)
		}
	})
}
