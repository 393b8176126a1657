package network

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/network/transit"
)

// TestWays checks latencies, and that the bytes of a connection stay in order.
func TestWays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory()
		m.SetConditions(1, func(from, to string) transit.Conditions {
			if from == "10.0.0.1" {
				return transit.Conditions{Delay: 100 * time.Millisecond, Jitter: 90 * time.Millisecond}
			}
			return transit.Conditions{Delay: 10 * time.Millisecond}
		})
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		a, b := m.Host("10.0.0.1"), m.Host("10.0.0.2")
		l, err := b.Listen(t.Context(), "10.0.0.2:1")
		must(err)
		begin := time.Now()
		near, err := a.Dial(t.Context(), Streams, "10.0.0.2:1")
		must(err)
		if took := time.Since(begin); took < 20*time.Millisecond || took > 200*time.Millisecond {
			t.Errorf("dialling took %s, want 20ms to 200ms", took)
		}
		far, err := l.Accept()
		must(err)
		for i := range byte(100) { // each Write has its own delay
			_, err := near.Write([]byte{i})
			must(err)
		}
		must(near.Close())
		begin = time.Now()
		got, err := io.ReadAll(far)
		must(err)
		for i, b := range got {
			if int(b) != i {
				t.Fatalf("not in order: %v", got)
			}
		}
		if took := time.Since(begin); len(got) != 100 || took < 150*time.Millisecond || took > 190*time.Millisecond {
			t.Errorf("%d bytes took %s, want 100 bytes in 150ms to 190ms", len(got), took)
		}
		_, err = near.Read(make([]byte, 1))
		if err == nil {
			t.Error("no error from a Read on a closed connection")
		}

		short, cancel := context.WithTimeout(t.Context(), 5*time.Millisecond)
		defer cancel()
		if _, err := a.Dial(short, Streams, "10.0.0.2:1"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("dial with a short deadline: got %v, want os.ErrDeadlineExceeded", err)
		}
	})
}

// TestWaysOfPackets counts lost, duplicated and overtaken packets, and checks that they depend only
// on the seed.
func TestWaysOfPackets(t *testing.T) {
	t.Parallel()
	const n = 1000
	scene := func(seed uint64) (got []int) {
		synctest.Test(t, func(t *testing.T) {
			m := NewMemory()
			m.SetConditions(seed, func(string, string) transit.Conditions {
				return transit.Conditions{Delay: time.Millisecond, Lost: 0.1, Twice: 0.1, Overtaken: 0.1}
			})
			pa, err := m.Host("10.0.0.1").ListenPacket(t.Context(), "10.0.0.1:1")
			if err != nil {
				t.Fatal(err)
			}
			pb, err := m.Host("10.0.0.2").ListenPacket(t.Context(), "10.0.0.2:1")
			if err != nil {
				t.Fatal(err)
			}
			for i := range n {
				if _, err := pa.WriteTo([]byte{byte(i >> 8), byte(i)}, pb.LocalAddr()); err != nil {
					t.Fatal(err)
				}
				<-time.After(2 * time.Millisecond)
				for buf := make([]byte, 2); ; {
					_ = pb.SetReadDeadline(time.Now().Add(time.Microsecond))
					if _, _, err := pb.ReadFrom(buf); err != nil {
						break
					}
					got = append(got, int(buf[0])<<8|int(buf[1]))
				}
			}
			<-time.After(time.Second)
		})
		return got
	}
	one, two, other := scene(1), scene(1), scene(2)
	var late, twice int
	seen := map[int]bool{}
	newest := -1
	for _, i := range one {
		if seen[i] {
			twice++
		}
		if i < newest {
			late++
		}
		seen[i], newest = true, max(newest, i)
	}
	if lost := n - len(seen); late < n/20 || twice < n/20 || lost < n/20 || lost > n/5 {
		t.Errorf("%d packets were overtaken, %d came twice, %d were lost; want about 100 of each", late, twice, lost)
	}
	for _, got := range [][]int{one, two, other} {
		slices.Sort(got) // packets that arrive at the same time have no order
	}
	if !slices.Equal(one, two) || slices.Equal(one, other) {
		t.Error("want equal results for equal seeds, and different results for different seeds")
	}
}

// If the packets arrived at one moment, the socket would have no room for them.
func TestBurstOfPacketsArrives(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		l.memory.SetConditions(1, func(_, _ string) transit.Conditions {
			return transit.Conditions{Delay: time.Second, Jitter: time.Millisecond}
		})
		const count = 3 * maxUnread
		from, to := l.socket(l.at(alice)), l.socket(l.at(bob))
		send(l.t, from, to.LocalAddr(), count, 100, 0)
		if got := numbers(receive(l.t, to, time.Now(), time.Minute)); len(got) != count || !slices.IsSorted(got) {
			l.t.Errorf("%d packets arrived, want %d in order", len(got), count)
		}
	})
}
