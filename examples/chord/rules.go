package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"peerlab.example/peerlab/app"
)

// Rules implements app.Ruler.
func (*chord) Rules() map[string]app.Rule {
	return map[string]app.Rule{
		// The seven claimed invariants, with Zave's names. Chord cannot repair the first four.
		"at-least-one-ring":    rule(atLeastOneRing),
		"at-most-one-ring":     rule(atMostOneRing),
		"ordered-ring":         rule(orderedRing),
		"connected-appendages": rule(connectedAppendages),
		"ordered-merges":       rule(orderedMerges),
		"ordered-appendages":   rule(orderedAppendages),
		"valid-successor-list": rule(validSuccessorList),
		// The first four together.
		"one-ring": rule(atLeastOneRing, atMostOneRing, orderedRing, connectedAppendages),
		// The assumptions about failures: Chord's own, and that of the corrected protocol.
		"live-successors": rule(liveSuccessors),
		"principals":      rule(liveSuccessors, enoughPrincipals),
		// The goal.
		"ideal": app.NewRule("chord pointers", ideal),
	}
}

// rule returns a rule about the peers that have joined.
func rule(checks ...func(network) error) app.Rule {
	return app.NewRule("chord pointers", func(peers map[string]pointers) error {
		maps.DeleteFunc(peers, func(_ string, p pointers) bool { return !p.joined() })
		for _, check := range checks {
			if err := check(peers); err != nil {
				return err
			}
		}
		return nil
	})
}

// liveSuccessors checks that there is a member, and that each list has a live successor.
func liveSuccessors(w network) error {
	if len(w) == 0 {
		return errors.New("there is no member")
	}
	for _, member := range w.members() {
		if w.best(member) == "" {
			return fmt.Errorf("%s has no live successor in %v", member, w[member].Successors)
		}
	}
	return nil
}

func enoughPrincipals(w network) error {
	if principals := w.principals(); len(principals) <= listLength {
		return fmt.Errorf("the lists skip all members but %v; at least %d must remain", principals, listLength+1)
	}
	return nil
}

// ideal checks that all peers have joined, and that each points to its neighbours.
func ideal(peers map[string]pointers) error {
	all := network(peers).members()
	for i, name := range all {
		at := func(steps int) string { return all[(i+steps)%len(all)] }
		got, want := peers[name], pointers{Predecessor: at(len(all) - 1)}
		for step := range listLength {
			want.Successors = append(want.Successors, at(step+1))
		}
		if !slices.Equal(got.Successors, want.Successors) {
			return fmt.Errorf("%s has the successors %v instead of %v", name, got.Successors, want.Successors)
		}
		if got.Predecessor != want.Predecessor {
			return fmt.Errorf("%s has the predecessor %q instead of %s", name, got.Predecessor, want.Predecessor)
		}
	}
	return nil
}
