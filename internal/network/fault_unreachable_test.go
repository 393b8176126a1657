package network

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// wantNoRoute checks that an error has the types of Linux. memberlist reads Op and Net.
func wantNoRoute(t *testing.T, err error, op, network string) {
	t.Helper()
	got, ok := errors.AsType[*net.OpError](err)
	if !ok || got.Op != op || got.Net != network || !errors.Is(err, syscall.EHOSTUNREACH) {
		t.Errorf("got the error %v, want %s %s: no route to host", err, op, network)
	}
}

func TestUnreachablePackets(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		a, b := l.socket(f), l.socket(l.at(bob))
		id := set(l.t, f, "unreachable alice | bob on packets")
		_, err := a.WriteTo([]byte("lost"), b.LocalAddr())
		wantNoRoute(l.t, err, "write", "udp")
		send(l.t, b, a.LocalAddr(), 1, 10, 0)
		if got := len(receive(l.t, a, time.Now(), time.Second)) + len(receive(l.t, b, time.Now(), time.Second)); got != 0 {
			l.t.Errorf("%d packets have passed", got)
		}
		if got := f.List()[0].Links; len(got) != 2 || got[0].Lost != 1 || got[1].Lost != 1 {
			l.t.Errorf("got the hits %v, want one lost packet in each direction", got)
		}
		l.conns(f) // another channel
		_ = f.Heal(id)
		send(l.t, a, b.LocalAddr(), 1, 10, 0)
		if got := len(receive(l.t, b, time.Now(), time.Second)); got != 1 {
			l.t.Errorf("got %d packets after the fault, want 1", got)
		}
	})
}

func TestUnreachableConnections(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		near, far := l.conns(f)
		addr, buf := far.LocalAddr().String(), make([]byte, 1)
		set(l.t, f, "unreachable alice -> bob for 2s")
		_, err := f.Dial(l.t.Context(), RPC, addr)
		wantNoRoute(l.t, err, "dial", "tcp")

		_, err = near.Write(buf)
		_ = far.SetReadDeadline(time.Now().Add(time.Second))
		if _, early := far.Read(buf); err != nil || !errors.Is(early, os.ErrDeadlineExceeded) {
			l.t.Errorf("an open connection: got the errors %v and %v, want it to stall", err, early)
		}
		_ = far.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := far.Read(buf); err != nil {
			l.t.Errorf("after the fault: %v", err)
		}

		set(l.t, f, "unreachable bob -> alice")
		ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
		defer cancel()
		if _, err := f.Dial(ctx, RPC, addr); !errors.Is(err, os.ErrDeadlineExceeded) {
			l.t.Errorf("without a way back: got the error %v, want a time-out", err)
		}
	})
}
