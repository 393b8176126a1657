package peer

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// scripted is a connection whose other end has sent some bytes, and then nothing more.
type scripted struct {
	net.Conn
	sent   io.Reader
	answer bytes.Buffer
	closed chan struct{}
	once   sync.Once
}

func script(sent []byte) *scripted {
	return &scripted{sent: bytes.NewReader(sent), closed: make(chan struct{})}
}

func (s *scripted) Read(b []byte) (int, error)  { return s.sent.Read(b) }
func (s *scripted) Write(b []byte) (int, error) { return s.answer.Write(b) }
func (*scripted) SetDeadline(time.Time) error   { return nil }
func (s *scripted) Close() error {
	s.once.Do(func() { close(s.closed) })
	return nil
}

// framed returns messages as frames.
func framed(messages ...proto.Message) []byte {
	c := script(nil)
	for _, m := range messages {
		_ = newFrameConn(c).write(m) // a buffer takes everything
	}
	return c.answer.Bytes()
}

// newPayloads returns the payloads that a receiver must take from a sender's bytes.
func newPayloads(b []byte) (payloads []string) {
	var last uint64
	for len(b) >= 4 {
		size, req := int64(binary.BigEndian.Uint32(b)), &appv1.DeliverRequest{}
		if b = b[4:]; size == 0 || size > int64(min(len(b), maxFrame)) || proto.Unmarshal(b[:size], req) != nil {
			break
		}
		for _, m := range req.GetMessages() {
			if len(m.GetPayload()) > app.MaxSend {
				return payloads
			}
			if m.GetSeq() > last {
				last, payloads = m.GetSeq(), append(payloads, "alice says "+string(m.GetPayload()))
			}
		}
		b = b[size:]
	}
	return payloads
}

// FuzzFrames passes arbitrary bytes to both ends of a connection for messages.
func FuzzFrames(f *testing.F) {
	one, two := &appv1.Message{Seq: 1, Payload: []byte("one")}, &appv1.Message{Seq: math.MaxUint64, Payload: []byte("two")}
	request := &appv1.DeliverRequest{Messages: []*appv1.Message{one, one, two}, Now: true}
	f.Add(framed(&appv1.DeliverRequest{Messages: []*appv1.Message{one}}, request, &appv1.DeliverRequest{}))
	f.Add(framed(request)[:10])
	f.Add(framed(&appv1.DeliverResponse{Received: 2, Failed: []uint64{1}}, &appv1.DeliverResponse{Code: 14, Reason: "later"}))
	f.Add([]byte("\xff\xff\xff\xff"))
	f.Add([]byte("\x00\x00\x00\x04\xffwhat"))
	h := realPeer(f, "alice", daemon.SecurityConfig{})
	claim, notes := h.peer.claimFor(h.Self()), h.app.(*recorder)
	f.Fuzz(func(t *testing.T, b []byte) {
		claim.Epoch++ // so that all messages are new
		h.beginEpoch(claim.GetFrom(), claim.GetEpoch())
		notes.mu.Lock()
		notes.notes = nil
		notes.mu.Unlock()
		h.serveMessages(t.Context(), script(b), claim)
		got := slices.DeleteFunc(notes.heard(), func(s string) bool { return !strings.HasPrefix(s, "alice says ") })
		if want := newPayloads(b); !slices.Equal(got, want) {
			t.Errorf("the application received %q, want %q", got, want)
		}

		var err error
		for sender := (frameSender{newFrameConn(script(b))}); err == nil; {
			_, err = sender.Recv()
		}
		if _, coded := status.FromError(err); !coded && !errors.Is(err, io.EOF) {
			t.Errorf("the sender's error has no gRPC code: %v", err)
		}
	})
}

// FuzzHello passes arbitrary bytes to a peer as a hello, and as the answer to one. The peer must accept
// only a true claim. $CLAIM stands for one, because a fuzzer cannot guess it.
func FuzzHello(f *testing.F) {
	for _, seed := range []string{
		`{"claim":{$CLAIM}}`, `{"app":"notes","claim":{$CLAIM},"proof":"AAAA"}`, `{"app":"notes","service":"dice","claim":{$CLAIM}}`,
		`{"app":"other","claim":{$CLAIM,"epoch":1}}`, `{"app":"notes","claim":null}`, `{"claim":[[`, "\x00", "\x0etry again",
	} {
		f.Add(seed)
	}
	p := realPeer(f, "alice", daemon.SecurityConfig{}).peer
	claim := p.claimFor(p.self())
	truth := fmt.Sprintf(`"from":%q,"to":%q,"epoch":%d`, claim.GetFrom(), claim.GetTo(), claim.GetEpoch())
	f.Fuzz(func(t *testing.T, text string) {
		b := []byte(strings.ReplaceAll(text, "$CLAIM", truth))
		c := script(b)
		if p.acceptHandshake(t.Context(), c) == nil {
			<-c.closed
		}
		var said hello
		valid := json.NewDecoder(bytes.NewReader(b)).Decode(&said) == nil && proto.Equal(said.Claim, claim)
		if bytes.HasPrefix(c.answer.Bytes(), []byte{byte(codes.OK)}) && !valid {
			t.Errorf("the peer accepted %q", b)
		}

		_, err := handshake(script(b), nil, "", hello{})
		if want := bytes.HasPrefix(b, []byte{byte(codes.OK)}); (err == nil) != want {
			t.Errorf("the answer %q gave the error %v", b, err)
		}
	})
}
