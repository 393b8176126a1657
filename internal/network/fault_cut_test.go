package network

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"
	"time"
)

func TestPartitionedStream(t *testing.T) {
	inFaultLab(t, func(l *faultLab) {
		f := l.at(alice)
		near, far := l.conns(f)
		set(l.t, f, "partition alice | bob")

		// Writes succeed until the buffer is full, and then wait for the deadline.
		start := time.Now()
		_ = near.SetDeadline(start.Add(3 * time.Second))
		data := noise(2 * maxSendBuffer)
		n, err := near.Write(data)
		if n < maxSendBuffer || n > maxSendBuffer+20_000 || !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != 3*time.Second {
			l.t.Errorf("wrote %d bytes after %s, %v; want a full buffer and a timeout after 3s", n, time.Since(start), err)
		}
		if _, err := far.Write([]byte("answer")); err != nil {
			l.t.Error(err)
		}
		_ = near.SetReadDeadline(time.Now().Add(time.Second))
		if n, err := near.Read(make([]byte, 10)); !errors.Is(err, os.ErrDeadlineExceeded) {
			l.t.Errorf("read %d bytes, %v; want a timeout", n, err)
		}
		_ = far.SetReadDeadline(time.Now().Add(time.Minute))
		if n, err := far.Read(make([]byte, 10)); !errors.Is(err, os.ErrDeadlineExceeded) {
			l.t.Errorf("the other end read %d bytes, %v; want a timeout", n, err)
		}
		// A new deadline also applies to a Read that is already waiting.
		_ = near.SetDeadline(time.Time{})
		go func() {
			<-time.After(time.Second)
			_ = near.SetReadDeadline(time.Now().Add(time.Second))
		}()
		start = time.Now()
		if _, err := near.Read(make([]byte, 10)); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != 2*time.Second {
			l.t.Errorf("read with a new deadline: got %v after %s, want a timeout after 2s", err, time.Since(start))
		}
		_ = near.SetReadDeadline(time.Time{})

		f.HealAll()
		_ = far.SetReadDeadline(time.Time{})
		got := make([]byte, maxSendBuffer)
		if _, err := io.ReadFull(far, got); err != nil || !bytes.Equal(got, data[:maxSendBuffer]) {
			l.t.Errorf("the written data did not arrive intact after healing: error %v", err)
		}
		if n, err := near.Read(got); string(got[:n]) != "answer" || err != nil {
			l.t.Errorf("after healing: got %q, %v; want \"answer\"", got[:n], err)
		}
	})
}
