package gateway

import (
	"context"
	"math/rand/v2"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/sleep"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// pollingWatch is the client's side of a Watch. It polls the roster instead of reading a stream,
// because many proxies and hosting platforms buffer a response until it is complete.
type pollingWatch struct {
	grpc.ClientStream // nil; clients of a Watch need only the methods below

	conn *Conn
	ctx  context.Context
	req  *bootstrapv1.WatchRequest
	last *bootstrapv1.Roster // nil before the first answer
}

// SendMsg takes the request.
func (w *pollingWatch) SendMsg(m any) error {
	w.req = m.(*bootstrapv1.WatchRequest)
	return nil
}

// CloseSend has no effect: the request is complete.
func (*pollingWatch) CloseSend() error { return nil }

// Context returns the context of the call.
func (w *pollingWatch) Context() context.Context { return w.ctx }

// RecvMsg waits for the next roster.
func (w *pollingWatch) RecvMsg(m any) error {
	for {
		if w.last != nil {
			jitter := rand.N(w.conn.poll/5 + 1)
			if sleep.For(w.ctx, w.conn.poll-jitter) != nil {
				return status.FromContextError(w.ctx.Err()).Err()
			}
		}
		req := &bootstrapv1.ListRequest{Group: w.req.GetGroup(), KnownRevision: w.last.GetRevision()}
		resp := &bootstrapv1.ListResponse{}
		if err := w.conn.Invoke(w.ctx, bootstrapv1.BootstrapService_List_FullMethodName, req, resp); err != nil {
			return err
		}
		// KnownRevision 0 means that no revision is known. So while the roster is at revision 0, each
		// response contains the roster, even if it is unchanged.
		if r := resp.GetRoster(); r != nil && (w.last == nil || r.GetRevision() != w.last.GetRevision()) {
			w.last = r
			m.(*bootstrapv1.WatchResponse).Roster = r
			return nil
		}
	}
}
