package crew

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// talkative is a mortal whose processes have printed a line, and end with a status.
type talkative struct {
	*mortal
	line, status string
}

func (p talkative) Start(ctx context.Context, name string, m Machine) (Process, error) {
	process, err := p.mortal.Start(ctx, name, m)
	return talkativeLife{process, p.line, p.status}, err
}

type talkativeLife struct {
	Process
	line, status string
}

func (l talkativeLife) Status() string    { return l.status }
func (l talkativeLife) Tail(int) []string { return []string{l.line} }

// TestStopWarnsOfAPanic checks that only a panic counts, since many servers end with an error after SIGTERM.
func TestStopWarnsOfAPanic(t *testing.T) {
	t.Parallel()
	for _, stop := range []func(*Crew, []string) error{
		(*Crew).StopForFault, func(c *Crew, names []string) error { return c.Stop(t.Context(), names) },
	} {
		for _, tt := range []struct {
			line, status string
			warns        bool
		}{
			{"panic: close of closed channel", "exit status 2", true},
			{"panic: close of closed channel", "signal: aborted (core dumped)", true},
			{"panic: recovered long ago", "signal: terminated", false},
			{"shutting down", "exit status 2", false},
			{"fatal error: context canceled", "exit status 1", false},
			{"SIGTERM: shutting down", "exit status 2", false},
			{"SIGTERM: shutting down", "exit status 143", false},
		} {
			synctest.Test(t, func(t *testing.T) {
				names, book := []string{"a"}, record.New(record.Run{})
				program := talkative{&mortal{lives: []time.Duration{time.Hour}}, tt.line, tt.status}
				c := New(names, Options{Book: book, Program: program, Machine: func(string) Machine { return Bare{} }})
				defer c.Close()
				if err := c.Start(t.Context(), names); err != nil {
					t.Fatal(err)
				}
				err := stop(c, names)
				if warnings := fmt.Sprint(book.Run().Warnings); err != nil || strings.Contains(warnings, "a crashed after SIGTERM") != tt.warns {
					t.Errorf("after %q: got the error %v and the warnings %s", tt.line, err, warnings)
				}
			})
		}
	}
}

// deaf is a talkative program that ignores SIGTERM.
type deaf struct{ talkative }

func (p deaf) Start(ctx context.Context, name string, m Machine) (Process, error) {
	process, err := p.talkative.Start(ctx, name, m)
	return deafLife{process}, err
}

type deafLife struct{ Process }

func (l deafLife) Signal(s Signal) error {
	if s == Terminate {
		return nil
	}
	return l.Process.Signal(s)
}

func TestSlowStopIsNoPanic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		names, book := []string{"a"}, record.New(record.Run{})
		program := deaf{talkative{&mortal{lives: []time.Duration{time.Hour}}, "panic: recovered long ago", "signal: killed"}}
		c := New(names, Options{Book: book, Program: program, Machine: func(string) Machine { return Bare{} }})
		defer c.Close()
		if err := c.Start(t.Context(), names); err != nil {
			t.Fatal(err)
		}
		err := c.StopForFault(names)
		if warnings := fmt.Sprint(book.Run().Warnings); err != nil || !strings.Contains(warnings, "a did not exit within") {
			t.Errorf("got the error %v and the warnings %s, want only a warning", err, warnings)
		}
	})
}

func TestKindOfAPanicAtAStopHasNoSecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		names, book := []string{"a"}, record.New(record.Run{})
		c := New(names, Options{
			Book: book, Machine: func(string) Machine { return Bare{} },
			Program: talkative{&mortal{lives: []time.Duration{time.Hour}}, "panic: key sesame denied", "exit status 2"},
			Secrets: record.NewSecrets(map[string]string{"sesame": "KEY"}, nil),
		})
		defer c.Close()
		if err := c.Start(t.Context(), names); err != nil {
			t.Fatal(err)
		}
		err := c.StopForFault(names)
		if got := book.Run().Warnings; err != nil || len(got) != 1 || !strings.Contains(got[0].Topic+got[0].Text, "panic-key-denied") {
			t.Errorf("got the error %v and the warnings %#v, want one about panic-key-denied", err, got)
		}
	})
}
