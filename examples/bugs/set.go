package main

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
)

// set regularly sends all its values to a random peer.
//
// The bug: it keeps them only in memory, so a crash loses those that no other peer has yet.
type set struct {
	*node[[]string]
	values []string // sorted
	own    []string // the values that were added at this peer
}

func newSet() app.App {
	s := &set{}
	s.node = newNode("set", 200*time.Millisecond, s)
	return s
}

func (s *set) begin() {
	s.load("own", &s.own)
	s.merge(s.own...)
}

func (s *set) tick() {
	if to := cluster[rand.N(len(cluster))]; to != s.self {
		s.send(to, s.values)
	}
}

func (s *set) receive(_ string, values []string) { s.merge(values...) }

func (s *set) merge(values ...string) {
	s.values = append(s.values, values...)
	slices.Sort(s.values)
	s.values = slices.Compact(s.values)
}

func (s *set) add(value string) error {
	s.own = append(s.own, value)
	if s.fixed {
		s.save("own", s.own)
	}
	s.merge(value)
	return nil
}

func (s *set) list() (string, error) { return strings.Join(s.values, " "), nil }

func (s *set) Commands() []app.Spec {
	return append(s.node.Commands(), s.writer("add", "add a value", s.add), s.reader("list", "list the values", s.list))
}
