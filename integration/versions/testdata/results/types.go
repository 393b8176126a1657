package main

import (
	"fmt"
	"log/slog"
	"time"
)

// Role counts from 1, so its String method also calls zero a leader.
type Role int

const (
	Follower Role = iota + 1
	Leader
)

func (r Role) String() string {
	if r == Follower {
		return "follower"
	}
	return "leader"
}

// Color has one name for all unknown values.
type Color int

const Green Color = 0

func (c Color) String() string {
	if c == Green {
		return "green"
	}
	return "unknown"
}

// Size prints rounded.
type Size int64

func (s Size) String() string { return fmt.Sprintf("%dKB", s/1024) }

// These types have only exported fields.
type (
	Point struct{ X, Y int }
	Entry struct {
		Key   string
		Value []byte
	}
	Status struct {
		Role Role
		Disk Size
	}
	Lease struct {
		For   time.Duration
		Since time.Time
	}
	Empty struct {
		Pointer *int
		List    []int
		Map     map[string]int
		Any     any
		Err     error
		Func    func()
	}
	Tagged struct {
		KeyName string
		Text    string `json:"Body"`
		Secret  string `json:"-"`
		Note    string `json:"note,omitempty"`
		Count   int    `json:",string"`
	}
	Embedding struct {
		Point
		base
		*Ring
		Entry `json:"entry"`
	}
	base    struct{ ID int }
	Ring    struct{ Next *Ring }
	Attempt struct {
		Number int
		Err    error
	}
)

func newRing() *Ring {
	r := &Ring{}
	r.Next = r
	return r
}

// These types have unexported fields.
type (
	Account struct{ Name, password string }
	Job     struct {
		Name string
		done chan struct{}
	}
	Stats struct {
		Count int
		seen  map[int]bool
	}
	Clock   struct{ ticks []int }
	Stamped struct {
		Text  string
		Clock Clock
	}
	opaque struct{ n int } // it has no methods, unlike Clock
)

func (c Clock) Len() int { return len(c.ticks) }

// These types print themselves, or contain one that does.
type (
	Version struct{ Major, Minor int }
	Token   struct{ secret string }
	Session struct {
		User  string
		token Token
	}
	Password string
	Login    struct {
		User     string
		Password Password
	}
	Formatted struct{ secret string }
	Logged    struct{ secret string }
)

func (v Version) String() string             { return fmt.Sprintf("v%d.%d", v.Major, v.Minor) }
func (Token) String() string                 { return "redacted" }
func (Password) String() string              { return "redacted" }
func (Formatted) Format(f fmt.State, _ rune) { fmt.Fprint(f, "redacted") }
func (Logged) LogValue() slog.Value          { return slog.StringValue("redacted") }
