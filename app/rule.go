package app

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Ruler is implemented by an App that has rules about the states of several peers together, such as
// "the successors form one ring". A suite uses them by name: "invariant all satisfy one-ring".
type Ruler interface {
	// Rules returns the rules by name. It is called on an App that never starts.
	Rules() map[string]Rule
}

// Rule is a predicate over the states of several peers. NewRule makes one with typed states.
type Rule struct {
	// Command is the line that each peer answers with its state. It must change nothing, and must not
	// ask other peers.
	Command string
	// Check gets the JSON result of each peer, by name, and returns what is wrong with them. It must depend
	// on nothing else. Peers that are down or frozen, or at which the command fails, are omitted.
	// If the command still fails at the end, so does the rule: a peer that takes no part should say
	// so in its result.
	Check func(states map[string]json.RawMessage) error
}

// NewRule returns a rule whose function gets the results of the command as values of type S.
// What a result shows as text, such as a duration or bytes, needs a string in S.
func NewRule[S any](command string, check func(states map[string]S) error) Rule {
	return Rule{Command: command, Check: func(raw map[string]json.RawMessage) error {
		states := make(map[string]S, len(raw))
		for _, peer := range slices.Sorted(maps.Keys(raw)) {
			var state S
			if err := json.Unmarshal(raw[peer], &state); err != nil {
				return fmt.Errorf("the answer of %s does not fit the type %T: %w", peer, state, err)
			}
			states[peer] = state
		}
		return check(states)
	}}
}
