package proctree

import (
	"bytes"
	"os"
	"sync"
	"time"
)

// Stdin leads to the standard input of a program that reads lines. It is safe for concurrent use.
//
// Some programs wait with poll or select, and then read one line through a buffer. The buffer takes
// all lines from the pipe, so the program waits again although it has work. Stdin therefore fills
// the pipe, but holds the newest line back until the pipe is empty. That line keeps the pipe
// readable until the program has used up its buffer, and is then alone in the buffer.
type Stdin struct {
	pipe      *os.File
	releasing sync.WaitGroup

	mu   sync.Mutex // held during writes to the pipe
	held []byte     // guarded by mu; the newest line, which is not in the pipe yet
}

// NewStdin returns a Stdin that writes to a pipe. Close it after use.
func NewStdin(pipe *os.File) *Stdin { return &Stdin{pipe: pipe} }

// Write passes on lines. It blocks while the pipe is full.
func (s *Stdin) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	last := bytes.LastIndexByte(b[:len(b)-1], '\n') + 1 // where the last line begins
	idle := len(s.held) == 0
	if idle && last == 0 && unread(s.pipe) == 0 {
		return s.pipe.Write(b)
	}
	if _, err := s.pipe.Write(append(s.held, b[:last]...)); err != nil {
		return 0, err
	}
	s.held = append(s.held[:0], b[last:]...)
	if idle {
		s.releasing.Go(s.release)
	}
	return len(b), nil
}

// release writes the held line when the pipe is empty or closed. No event tells that, so it polls.
func (s *Stdin) release() {
	for wait := 10 * time.Microsecond; !s.tryRelease(); wait = min(2*wait, time.Millisecond) {
		time.Sleep(wait)
	}
}

func (s *Stdin) tryRelease() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if unread(s.pipe) > 0 {
		return false
	}
	_, _ = s.pipe.Write(s.held) // the next Write gets the same error
	s.held = nil
	return true
}

// Flush waits until all lines are in the pipe, or Close is called. It must not run beside Write.
func (s *Stdin) Flush() { s.releasing.Wait() }

// Close closes the pipe without waiting for the program. Lines that are not in the pipe are lost.
func (s *Stdin) Close() error {
	err := s.pipe.Close()
	s.mu.Lock() // after this, no Write starts another release
	s.held = nil
	s.mu.Unlock()
	s.releasing.Wait()
	return err
}
