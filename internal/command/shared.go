package command

import (
	"context"
	"slices"
	"sync"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Shared saves memory when many peers run in one process, by letting them share the descriptions of
// their commands. Each peer's Table keeps only its own Run functions. The completers are those of
// the first peer, so Shared is not for peers with a prompt.
type Shared struct {
	mu    sync.Mutex
	first *Table // guarded by mu
}

type runFunc = func(context.Context, *app.Env, app.Args) (any, error)

// New returns a table of the specs. If they have the same syntax as those of the table in s, the
// two share their memory. Only Parse and ParseWords then return commands that run at this peer;
// other methods return those of the first. If s is nil, nothing is shared.
func (s *Shared) New(specs ...app.Spec) (*Table, error) {
	if s == nil {
		return New(specs...)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.first != nil && slices.EqualFunc(s.first.specs, specs, sameSyntax) {
		runs := phrase.Each(specs, func(spec app.Spec) runFunc { return spec.Run })
		return &Table{specs: s.first.specs, byName: s.first.byName, runs: runs, hasCode: s.first.hasCode}, nil
	}
	t, err := New(specs...)
	if err == nil {
		s.first = t
	}
	return t, err
}

// sameSyntax reports whether two commands parse a line in the same way.
func sameSyntax(a *app.Spec, b app.Spec) bool {
	sameParam := func(a, b app.Param) bool {
		return a.Name == b.Name && a.Kind == b.Kind && a.Optional == b.Optional && a.Repeated == b.Repeated &&
			slices.Equal(a.Values, b.Values)
	}
	sameFlag := func(a, b app.Flag) bool {
		return a.Name == b.Name && a.Kind == b.Kind && a.Short == b.Short && a.Default == b.Default &&
			slices.Equal(a.Values, b.Values)
	}
	return a.Name == b.Name && a.Local == b.Local && slices.Equal(a.Aliases, b.Aliases) && slices.Equal(a.OldNames, b.OldNames) &&
		slices.EqualFunc(a.Params, b.Params, sameParam) && slices.EqualFunc(a.Flags, b.Flags, sameFlag)
}

// withOwnRun returns a command of the table with the function that runs it at this peer.
func (t *Table) withOwnRun(spec *app.Spec) *app.Spec {
	if t.runs == nil {
		return spec
	}
	own := *spec
	own.Run = t.runs[slices.Index(t.specs, spec)]
	return &own
}
