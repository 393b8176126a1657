package fast

import (
	"context"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/internal/network"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

func TestStreamOfAFrozenPeer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const ip, commands = "10.0.0.1", 5000 // more than the coordinator lets wait
		memory := network.NewMemory()
		s, end := newStream(t.Context(), memory.Host(ip), new(atomic.Bool))
		defer end()
		peer, coordinator := peerEnd{attachStream: s}, coordinatorEnd{attachStream: s}
		thaw := memory.Freeze(ip)
		for step := range uint64(commands) {
			_ = coordinator.Send(&testcoordv1.AttachResponse{What: &testcoordv1.AttachResponse_Run{Run: &testcoordv1.Run{Step: step}}})
		}
		s.finish(nil)
		var both sync.WaitGroup
		passed := make(chan uint64, commands+1)
		both.Go(func() { _ = peer.Send(&testcoordv1.AttachRequest{}) })
		both.Go(func() {
			_, _ = coordinator.Recv()
			passed <- 0
		})
		both.Go(func() {
			for want := uint64(0); ; want++ {
				m, err := peer.Recv()
				if err != nil && (err != io.EOF || want != commands) || err == nil && m.GetRun().GetStep() != want { //nolint:errorlint // as gRPC
					t.Errorf("message %d: got %v, %v", want, m, err)
				}
				if err != nil {
					return
				}
				passed <- want
			}
		})
		if synctest.Wait(); len(passed) > 0 {
			t.Error("a message has passed while the peer was frozen")
		}
		thaw()
		both.Wait()
	})
}

// TestCommandsEndAtAFrozenPeer checks that virtual time goes on while answers wait, also with more than maxUnsent.
func TestCommandsEndAtAFrozenPeer(t *testing.T) {
	t.Parallel()
	passes(t, specOfText(t, "x.lab", "peers alice\n"+strings.Repeat("alice sleep 1s &\n", maxUnsent+10)+
		"lab sleep 100ms\nlab freeze alice\nlab sleep 2s\nlab thaw alice\nwait\n", nil))
}

func TestStreamEndsWithItsHost(t *testing.T) {
	t.Parallel()
	const ip = "10.0.0.1"
	memory := network.NewMemory()
	s, end := newStream(t.Context(), memory.Host(ip), new(atomic.Bool))
	defer end()
	memory.Kill(ip)
	_ = peerEnd{attachStream: s}.Send(&testcoordv1.AttachRequest{})
	if _, err := (coordinatorEnd{attachStream: s}).Recv(); err == nil {
		t.Error("the coordinator has got a message of a killed host")
	}
}

// TestSendAfterCloseSend has an agent that reports a stuck command just when its peer ends.
func TestSendAfterCloseSend(t *testing.T) {
	t.Parallel()
	s, end := newStream(t.Context(), network.NewMemory().Host("10.0.0.1"), new(atomic.Bool))
	defer end()
	peer := peerEnd{attachStream: s}
	_ = peer.CloseSend()
	if err := peer.Send(&testcoordv1.AttachRequest{}); err == nil {
		t.Error("a closed stream has taken a message")
	}
}

func TestStreamEndsWithItsPeer(t *testing.T) {
	t.Parallel()
	ctx, kill := context.WithCancel(t.Context())
	s, end := newStream(ctx, network.NewMemory().Host("10.0.0.1"), new(atomic.Bool))
	defer end()
	kill()
	if err := (peerEnd{attachStream: s}).Send(&testcoordv1.AttachRequest{}); err == nil {
		t.Error("a killed peer has sent a message")
	}
	if _, err := (coordinatorEnd{attachStream: s}).Recv(); err == nil {
		t.Error("the coordinator has got a message of a killed peer")
	}
}
