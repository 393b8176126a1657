package main

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"os"
	"runtime"
	"sync/atomic"
	"time"
)

type clocks struct {
	longestGap atomic.Int64
	leaseEnd   time.Time
}

func (*clocks) Deadline() {
	for end := time.Now().Add(time.Millisecond); !time.Now().After(end); {
		time.Sleep(time.Until(end))
	}
}

func (*clocks) Gosched() {
	var done atomic.Bool
	time.AfterFunc(time.Millisecond, func() { done.Store(true) })
	for !done.Load() {
		runtime.Gosched()
	}
}

func (*clocks) PollContext(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	for ctx.Err() == nil {
	}
}

// SelectClosed spins on a closed channel until a timer fires.
func (*clocks) SelectClosed() {
	closed, timer := make(chan bool), time.After(time.Millisecond)
	close(closed)
	for {
		select {
		case <-closed:
		case <-timer:
			return
		}
	}
}

// PingPong keeps two goroutines waking each other until a timer fires.
func (*clocks) PingPong() {
	ball := make(chan bool)
	defer close(ball)
	go func() {
		for range ball {
		}
	}()
	var done int32 // the simulation does not count loads of a plain integer as polls
	time.AfterFunc(time.Millisecond, func() { atomic.StoreInt32(&done, 1) })
	for atomic.LoadInt32(&done) == 0 {
		ball <- true
	}
}

func (*clocks) Timestamps() error {
	first := time.Now()
	must(os.Getwd()) // a real clock has a limited resolution
	if !time.Now().After(first) {
		return errors.New("two timestamps are equal")
	}
	return nil
}

// Tick starts a ticker, and tracks the longest time between two ticks.
func (c *clocks) Tick() {
	last := time.Now()
	go func() {
		for range time.Tick(10 * time.Millisecond) {
			now := time.Now()
			c.longestGap.Store(max(c.longestGap.Load(), int64(now.Sub(last))))
			last = now
		}
	}()
}

func (c *clocks) LongestGap() time.Duration { return time.Duration(c.longestGap.Load()) }

// Lease notes that somebody holds the lease for a second, by the "wall" or the "monotonic" clock.
func (c *clocks) Lease(clock string) {
	c.leaseEnd = time.Now().Add(time.Second)
	if clock == "wall" {
		c.leaseEnd = time.Unix(0, c.leaseEnd.UnixNano())
	}
}

func (c *clocks) CheckLease() error {
	if time.Now().After(c.leaseEnd) {
		return errors.New("the lease has expired")
	}
	return nil
}

// Verify checks a self-signed certificate.
func (*clocks) Verify(hexDER string) error {
	cert := must(x509.ParseCertificate(must(hex.DecodeString(hexDER))))
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	_, err := cert.Verify(x509.VerifyOptions{Roots: roots})
	return err
}
