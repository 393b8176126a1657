//go:build !wasip1 && !peerlab_native && !peerlab_seeded

package image

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
)

// A download that gets no further is retried for retryWindow. With the last pause and the last
// attempt's answerTimeout, it gives up within two minutes.
const retryWindow, retryPause = time.Minute, 3 * time.Second

// resumeDownloads continues a response that is cut or stalls. go-containerregistry retries a request
// only until its header arrives, but it checks the digest of the joined parts.
type resumeDownloads struct{ next http.RoundTripper }

func (t resumeDownloads) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := sendWatched(t.next, r)
	if err == nil && r.Method == http.MethodGet && answer.StatusCode == http.StatusOK {
		answer.Body = &download{ReadCloser: answer.Body, transport: t.next, request: r}
	}
	return answer, err
}

// download is a body that can span several responses.
type download struct {
	io.ReadCloser // the body of the latest response

	transport http.RoundTripper
	request   *http.Request
	offset    int64 // how many bytes Read has returned
	broken    error // why the latest response cannot continue
	failed    error // why the download has given up
}

func (d *download) Read(data []byte) (int, error) {
	deadline := time.Now().Add(retryWindow)
	for d.failed == nil {
		switch {
		case d.broken == nil:
			n, err := d.ReadCloser.Read(data)
			d.offset += int64(n)
			if err == nil || errors.Is(err, io.EOF) {
				return n, err
			}
			d.broken = err
			if n > 0 {
				return n, nil
			}
		case time.Now().After(deadline): // the cause is not wrapped, or the library would retry it
			d.failed = fmt.Errorf("the download from %s makes no progress (%s); check the network, and try again",
				d.request.URL.Host, d.broken.Error())
		default:
			d.broken = d.resume()
			d.failed = context.Cause(d.request.Context())
		}
	}
	return 0, d.failed
}

// resume requests the rest of the body, after a pause.
func (d *download) resume() error {
	_ = d.Close()
	r := d.request.Clone(d.request.Context())
	r.Header.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	if err := sleep.For(r.Context(), retryPause); err != nil {
		return err
	}
	answer, err := sendWatched(d.transport, r) //nolint:bodyclose // d.Close closes it
	if err != nil {
		return err
	}
	d.ReadCloser = answer.Body
	switch answer.StatusCode {
	case http.StatusPartialContent:
		return nil
	case http.StatusOK: // the server does not support ranges
		_, err := io.CopyN(io.Discard, answer.Body, d.offset)
		return err
	}
	return fmt.Errorf("status %d", answer.StatusCode)
}

// sendWatched sends a request, and cancels it if it waits answerTimeout for its header or for more
// of its body.
func sendWatched(transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	stalled := fmt.Errorf("no data for %s: %w", answerTimeout, io.ErrUnexpectedEOF) // the library retries this
	timer := time.AfterFunc(answerTimeout, func() { cancel(stalled) })
	defer timer.Stop()
	answer, err := transport.RoundTrip(r.WithContext(ctx))
	if err != nil {
		defer cancel(nil)
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	answer.Body = watchedBody{answer.Body, timer, cancel}
	return answer, nil
}

// watchedBody runs its timer only during Read, so that slow unpacking does not count as a stall.
type watchedBody struct {
	body   io.ReadCloser
	timer  *time.Timer
	cancel context.CancelCauseFunc
}

func (b watchedBody) Read(data []byte) (int, error) {
	b.timer.Reset(answerTimeout)
	defer b.timer.Stop()
	return b.body.Read(data)
}

func (b watchedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
