package peer

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// This file carries the messages of Send and Post to another member, and the acknowledgements back.
//
// They normally travel on a "plain" connection: TCP or TLS without gRPC, which begins with a hello
// that names the application. The hello also has a claim of who is sending. Its type is
// ConfirmRequest, because the receiver passes it on to ask that member to confirm it. Then come
// frames: a length in four bytes and a DeliverRequest, or in the other direction a DeliverResponse.
// An empty frame says that no more messages come. The receiver then closes the connection after its
// last response.
//
// The gRPC method Deliver does the same for members that do not know such connections, and for labs
// with TLS and without a CA, which both ends of a plain connection need to verify each other. It
// needs twice the CPU time.

// sendStream is the sender's end of a message stream, over a plain connection or gRPC.
type sendStream interface {
	Send(*appv1.DeliverRequest) error
	// Recv returns io.EOF after the last response, and all other errors with a gRPC code.
	Recv() (*appv1.DeliverResponse, error)
	CloseSend() error
}

// receiveStream is the receiver's end.
type receiveStream interface {
	// Recv returns io.EOF if no more messages come.
	Recv() (*appv1.DeliverRequest, error)
	Send(*appv1.DeliverResponse) error
}

// openSendStream opens a message stream to a member. It ends with ctx. All errors have a gRPC code.
func (h *host) openSendStream(ctx context.Context, to app.Member) (sendStream, error) {
	// Try a plain connection first. Fall back to gRPC if we have TLS without a CA, or if the member
	// answers Unimplemented.
	if _, err := h.peer.memberTLS(); err == nil {
		dialCtx, cancel := context.WithTimeout(ctx, sendTimeout)
		defer cancel()
		c, err := h.peer.dialMember(dialCtx, network.RPC, to, hello{App: h.app.Name()})
		if err == nil {
			context.AfterFunc(ctx, func() { _ = c.Close() })
			return frameSender{newFrameConn(c)}, nil
		}
		s, answered := status.FromError(err)
		if !answered {
			return nil, status.Error(codes.Unavailable, err.Error())
		}
		if s.Code() != codes.Unimplemented {
			return nil, err
		}
	}
	conn, err := h.peer.dial(to.Name, to.RPCAddr)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	// With membership, wait for a connection: if the member is dead, it is reported as lost, which
	// ends ctx. Without membership, nothing would report that.
	stream, err := appv1.NewAppServiceClient(conn).Deliver(ctx, grpc.WaitForReady(h.peer.hasMembership()))
	if err != nil {
		return nil, err
	}
	claim := h.peer.claimFor(to)
	first := &appv1.DeliverRequest{App: h.app.Name(), From: claim.GetFrom(), To: claim.GetTo(), Epoch: claim.GetEpoch()}
	_ = stream.Send(first) // Recv returns the error
	return stream, nil
}

// maxFrame limits the size of a frame. It has several messages, or one of up to app.MaxSend bytes.
const maxFrame = app.MaxSend + batchBytes

// frameHeadSize is the size of the length with which a frame begins.
const frameHeadSize = 4

// frameConn reads and writes frames. It keeps its buffers, unless a large message needed them.
type frameConn struct {
	net.Conn
	reader  *bufio.Reader
	in, out []byte
}

func newFrameConn(c net.Conn) *frameConn {
	return &frameConn{Conn: c, reader: bufio.NewReaderSize(c, 4<<10)}
}

func (f *frameConn) write(m proto.Message) error {
	// The four zeros are room for the length, which is known only afterwards.
	b, err := proto.MarshalOptions{}.MarshalAppend(append(f.out[:0], 0, 0, 0, 0), m)
	if err != nil {
		return err
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-frameHeadSize)) //nolint:gosec // at most maxFrame
	f.out = reusableBuffer(b)
	_, err = f.Write(b)
	return err
}

// read returns io.EOF for an empty frame, or if the other end has closed the connection.
func (f *frameConn) read(m proto.Message) error {
	head, err := f.reader.Peek(frameHeadSize)
	if err != nil {
		return err
	}
	size := int(binary.BigEndian.Uint32(head))
	_, _ = f.reader.Discard(len(head))
	switch {
	case size == 0:
		return io.EOF
	case size > maxFrame:
		return status.Errorf(codes.InvalidArgument, "a frame has %d bytes; the limit is %d", size, maxFrame)
	}
	b := slices.Grow(f.in[:0], size)[:size]
	f.in = reusableBuffer(b)
	if _, err := io.ReadFull(f.reader, b); err != nil {
		return err
	}
	return proto.Unmarshal(b, m)
}

// reusableBuffer returns a buffer for the next frame, or nil if it is too large to keep.
func reusableBuffer(b []byte) []byte {
	if cap(b) > batchBytes {
		return nil
	}
	return b[:0]
}

// frameSender is the sender's end of a plain connection.
type frameSender struct{ *frameConn }

func (s frameSender) Send(r *appv1.DeliverRequest) error { return s.write(r) }

// CloseSend writes the empty frame, which is how an empty request is encoded.
func (s frameSender) CloseSend() error { return s.write(&appv1.DeliverRequest{}) }

func (s frameSender) Recv() (*appv1.DeliverResponse, error) {
	r := &appv1.DeliverResponse{}
	err := s.read(r)
	switch {
	case err == nil && r.GetCode() != 0:
		return nil, status.Error(codes.Code(r.GetCode()), r.GetReason())
	case err != nil && !errors.Is(err, io.EOF):
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return r, err
}

// frameReceiver is the receiver's end of a plain connection.
type frameReceiver struct{ *frameConn }

func (r frameReceiver) Send(a *appv1.DeliverResponse) error { return r.write(a) }

func (r frameReceiver) Recv() (*appv1.DeliverRequest, error) {
	req := &appv1.DeliverRequest{}
	return req, r.read(req)
}

// serveMessages receives the messages on a plain connection until it ends.
func (h *host) serveMessages(ctx context.Context, c net.Conn, claim *appv1.ConfirmRequest) {
	defer func() { _ = c.Close() }()
	stream := frameReceiver{newFrameConn(c)}
	in, err := h.openInbox(ctx, stream, claim)
	if err == nil {
		defer in.hangUp()
		defer context.AfterFunc(in.connected, func() { _ = c.Close() })() // hangUp ends that context
		// Unlike with gRPC, no request has been read yet, so begin with an empty one.
		err = in.receiveAll(&appv1.DeliverRequest{})
	}
	if s := status.Convert(err); s.Code() != codes.OK {
		_ = stream.Send(&appv1.DeliverResponse{Code: uint32(s.Code()), Reason: s.Message()}) // fails if the sender is gone
	}
}
