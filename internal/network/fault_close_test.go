package network

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"
)

func TestClosePartitionedStream(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		for _, healed := range []bool{true, false} {
			if !healed && !l.detours { // only a real socket below the faults must be closed at last
				return
			}
			near, far := l.conns(f)
			set(l.t, f, "partition alice | bob")
			_, _ = near.Write([]byte("last words"))
			waits := make(chan error)
			go func() {
				_, err := near.Read(make([]byte, 1))
				waits <- err
			}()
			<-time.After(time.Second)
			if err := near.Close(); err != nil {
				l.t.Error(err)
			}
			if err := <-waits; !errors.Is(err, net.ErrClosed) {
				l.t.Errorf("read during Close: got %v, want net.ErrClosed", err)
			}
			if _, err := near.Write([]byte("x")); !errors.Is(err, net.ErrClosed) {
				l.t.Errorf("write after Close: got %v, want net.ErrClosed", err)
			}
			if err := near.Close(); !errors.Is(err, net.ErrClosed) {
				l.t.Errorf("second Close: got %v, want net.ErrClosed", err)
			}
			start := time.Now()
			want := ""
			if healed {
				want = "last words"
				go func() {
					<-time.After(time.Minute)
					f.HealAll()
				}()
			}
			got, err := io.ReadAll(far)
			if string(got) != want || err != nil || healed && time.Since(start) != time.Minute || !healed && time.Since(start) != linger {
				l.t.Errorf("healed %v: the other end read %q with error %v after %s", healed, got, err, time.Since(start))
			}
		}
	})
}

func TestDialPartitioned(t *testing.T) {
	for _, rule := range []string{"partition", "partition alice -> bob", "partition bob -> alice", "loss 100%"} {
		t.Run(rule, func(t *testing.T) {
			inFaultLab(t, func(l *faultLab) {
				f := l.at(alice)
				ln, err := l.at(bob).Listen(t.Context(), ":0")
				if err != nil {
					l.t.Fatal(err)
				}
				defer ln.Close()
				set(l.t, f, rule)
				ctx, cancel := context.WithTimeout(l.t.Context(), 3*time.Second)
				defer cancel()
				start := time.Now()
				var ne net.Error
				if _, err := f.Dial(ctx, RPC, ln.Addr().String()); !errors.As(err, &ne) || !ne.Timeout() || time.Since(start) != 3*time.Second {
					l.t.Errorf("dial with a deadline: got %v after %s, want a timeout after 3s", err, time.Since(start))
				}
				start = time.Now()
				if _, err := f.Dial(l.t.Context(), RPC, ln.Addr().String()); err == nil || time.Since(start) != dialTimeout {
					l.t.Errorf("dial without a deadline: got %v after %s, want an error after 30s", err, time.Since(start))
				}
				go func() {
					<-time.After(time.Second)
					_, _ = f.HealLink("bob", "alice")
				}()
				start = time.Now()
				c, err := f.Dial(l.t.Context(), RPC, ln.Addr().String())
				if err != nil || time.Since(start) != time.Second {
					l.t.Fatalf("dial during healing: got %v after %s, want a connection after 1s", err, time.Since(start))
				}
				_ = c.Close()
				set(l.t, f, "latency 1s")
				start = time.Now()
				if _, err := f.Dial(l.t.Context(), RPC, bob+":1"); !errors.Is(err, syscall.ECONNREFUSED) || time.Since(start) != 2*time.Second {
					l.t.Errorf("dial a closed port: got %v after %s, want ECONNREFUSED after 2s", err, time.Since(start))
				}
			})
		})
	}
}

func TestResetDuringPartition(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		near, _ := l.conns(f)
		set(l.t, f, "partition")
		go func() {
			<-time.After(time.Second)
			l.memory.Kill(bob)
			<-time.After(time.Second)
			f.HealAll()
		}()
		start := time.Now()
		if _, err := near.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) || time.Since(start) != 2*time.Second {
			l.t.Errorf("read: got %v after %s, want ECONNRESET after 2s", err, time.Since(start))
		}
		if _, err := near.Write([]byte("x")); !errors.Is(err, syscall.EPIPE) {
			l.t.Errorf("write: got %v, want EPIPE", err)
		}
	})
}

func TestCloseFaults(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		near, far := l.conns(f)
		set(l.t, f, "partition")
		_, _ = near.Write([]byte("never sent"))
		ends := make(chan error)
		go func() {
			_, err := near.Read(make([]byte, 1))
			ends <- err
		}()
		go func() {
			_, err := f.Dial(context.Background(), RPC, far.LocalAddr().String())
			ends <- err
		}()
		<-time.After(time.Second)
		if err := f.Close(); err != nil {
			l.t.Error(err)
		}
		for range 2 {
			if err := <-ends; err == nil {
				l.t.Error("a waiting Read or Dial returned no error")
			}
		}
		if got, err := io.ReadAll(far); len(got) > 0 {
			l.t.Errorf("the other end read %q with error %v, want no data", got, err)
		}
		if c, err := f.Dial(context.Background(), RPC, far.LocalAddr().String()); err != nil {
			l.t.Errorf("dial after Close: %v", err)
		} else {
			_ = c.Close()
		}
	})
}
