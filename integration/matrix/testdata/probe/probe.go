// Package probe has the requests that all programs of the matrix answer. Each request fails or
// passes, so the same steps see the effect of a fault in every kind of program.
package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Probe answers the requests of one peer.
type Probe struct {
	// Dir is the peer's directory, Now its clock, and Colour its variable COLOUR.
	Dir    string
	Now    func() time.Time
	Colour string
	// Tell sends a message to bob, and waits for his answer.
	Tell func(ctx context.Context, text string) error

	sockets    Sockets
	value      atomic.Value
	remembered atomic.Bool
	stalled    atomic.Bool
	marked     atomic.Int64
	files      atomic.Int64 // each write needs new space
}

// Call answers a request. Only "get" has a result: the value of the latest "put-VALUE".
func (p *Probe) Call(ctx context.Context, request string) (string, error) {
	if value, ok := strings.CutPrefix(request, "put-"); ok {
		p.value.Store(value)
		return "", nil
	}
	if request, ok := strings.CutPrefix(request, "socket-"); ok {
		return "", p.sockets.Call(request)
	}
	if what, ok := strings.CutPrefix(request, "leak-"); ok {
		return "", leak(what)
	}
	if request == "get" {
		value, _ := p.value.Load().(string)
		return value, nil
	}
	return "", p.try(ctx, request)
}

func (p *Probe) try(ctx context.Context, request string) error {
	switch request {
	case "tell":
		ctx, stop := context.WithTimeout(ctx, time.Second)
		defer stop()
		return p.Tell(ctx, "hello")
	case "no-route":
		err := p.try(ctx, "tell")
		return must(errors.Is(err, syscall.EHOSTUNREACH), fmt.Sprint("a message to bob has ended with: ", err))
	case "tell-much":
		from := time.Now()
		err := p.Tell(ctx, strings.Repeat("x", 200_000))
		return errors.Join(err, must(time.Since(from) > time.Second/2, "200 kB took less than half a second"))
	case "write":
		return os.WriteFile(filepath.Join(p.Dir, fmt.Sprint(p.files.Add(1))), make([]byte, 64<<10), 0o600)
	case "scribble":
		return p.scribble()
	case "find-part":
		return p.findScribble(1, scribbleSize-1)
	case "find-whole":
		return p.findScribble(scribbleSize, scribbleSize)
	case "remember":
		p.remembered.Store(true)
	case "recall":
		return must(p.remembered.Load(), "nothing to recall")
	case "lock-often":
		go p.lockOften()
	case "stalled":
		return must(p.stalled.Load(), "no lock has taken long")
	case "mark":
		p.marked.Store(p.Now().Unix())
	case "late":
		return must(p.Now().Unix()-p.marked.Load() > 1800, "less than 30 minutes since the mark")
	case "colour":
		return must(p.Colour == "blue", "COLOUR is not blue")
	case "note":
		_, err := os.ReadFile(os.Getenv("NOTE"))
		return err
	case "spoil":
		return spoil()
	default:
		return fmt.Errorf("unknown request %q", request)
	}
	return nil
}

// lockOften takes a free lock again and again, and notes if that takes long.
func (p *Probe) lockOften() {
	var mu sync.Mutex
	for range 200 {
		time.Sleep(10 * time.Millisecond)
		from := time.Now()
		mu.Lock()
		if time.Since(from) > 100*time.Millisecond {
			p.stalled.Store(true)
		}
		mu.Unlock()
	}
}

// spoil fails unless the files of the suite have their first content and mode. It then changes the copies.
func spoil() error {
	file, inner := os.Getenv("FILE"), filepath.Join(os.Getenv("SUBDIR"), "inner.txt")
	for _, name := range []string{file, inner, filepath.Join(os.Getenv("ORIGINAL"), "inner.txt")} {
		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		if text, _ := os.ReadFile(name); string(text) != "fresh" || info.Mode().Perm() != 0o600 {
			return fmt.Errorf("%s has %q and the mode %s", name, text, info.Mode())
		}
	}
	return errors.Join(os.WriteFile(file, []byte("spoilt"), 0o600), os.WriteFile(inner, []byte("spoilt"), 0o600))
}

const scribbleSize = 8 << 10

// scribble creates a file that survives a kill, and then fills it without a sync.
func (p *Probe) scribble() error {
	f, err := os.CreateTemp(p.Dir, "scribble")
	if err != nil {
		return err
	}
	if err = f.Sync(); err == nil {
		_, err = f.WriteString(strings.Repeat("x", scribbleSize))
	}
	return errors.Join(err, f.Close())
}

// findScribble fails unless a file of scribble has kept between least and most bytes of its text.
func (p *Probe) findScribble(least, most int) error {
	files, _ := filepath.Glob(filepath.Join(p.Dir, "scribble*"))
	for _, file := range files {
		text, _ := os.ReadFile(file)
		if n := strings.Count(string(text), "x"); n >= least && n <= most {
			return nil
		}
	}
	return fmt.Errorf("no file has kept %d to %d bytes", least, most)
}

func must(ok bool, otherwise string) error {
	if !ok {
		return errors.New(otherwise)
	}
	return nil
}
