package config

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"peerlab.example/peerlab/internal/command"
)

// Target connects some fields of the configuration to the part of a running daemon that uses them,
// such as log-level to the logger. Get may be called at any time, and Apply by one goroutine at a
// time.
type Target struct {
	// Keys are the keys of the fields that this target handles.
	Keys []string
	// Get returns the value of a field that is in use now. last is the value that the configuration
	// has for it. The two differ if a command such as "log level" changed the target directly.
	Get func(key, last string) string
	// Apply sets each of the fields to want(key). After an error, none of them has changed.
	Apply func(want func(key string) string) error
}

// Single returns a target with one field.
func Single(key string, get func() string, set func(value string) error) Target {
	return Target{
		Keys: []string{key}, Get: func(string, string) string { return get() },
		Apply: func(want func(string) string) error { return set(want(key)) },
	}
}

// Runtime holds the configuration of a running daemon, and changes it through Targets. Its methods
// may be called from any goroutine.
type Runtime struct {
	table       *Table
	started     func() bool
	targets     []Target
	targetByKey map[string]*Target

	mu sync.Mutex // held while values change
	// values is the configuration as of the start or the last Apply. It lacks changes that commands
	// made to a target directly.
	values atomic.Pointer[Values]
}

// NewRuntime returns a Runtime for a daemon that already uses the values v. started reports whether
// membership (gossip) runs. While it does, fields that are marked WhileStopped cannot change.
func NewRuntime(v Values, started func() bool, targets ...Target) *Runtime {
	r := &Runtime{table: v.table, started: started, targets: targets, targetByKey: map[string]*Target{}}
	for i, t := range targets {
		for _, key := range t.Keys {
			r.targetByKey[key] = &targets[i]
		}
	}
	r.values.Store(&v)
	return r
}

// Values returns the current values. It asks the targets, so the result includes changes that
// commands made to them directly.
func (r *Runtime) Values() Values {
	values := *r.values.Load()
	for _, f := range r.table.fields { // a field comes before the fields that inherit from it
		t, last := r.targetByKey[f.Key], values.Get(f.Key)
		if t == nil {
			continue
		}
		current, _ := f.canonical(t.Get(f.Key, last))
		if current == last {
			continue
		}
		values = values.with(Settings{f.Key: {Text: current, Layer: Console}})
		if values.fallback(f.Key).Text == current {
			delete(values.settings, f.Key) // safe, because values.with copied the map
		}
	}
	return values
}

// Change is the result of a change of one field.
type Change struct {
	Key, Was, Value string
	// Later says how to change a field that could not change now. It is empty for a changed field.
	Later string
}

// Apply changes the fields that can change now. After an error, nothing has changed. With strict, a
// field that cannot change is an error. Fields that already have the new value are not in the
// result.
func (r *Runtime) Apply(settings Settings, strict bool) ([]Change, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.Values()
	if err := before.with(settings).validate(); err != nil {
		return nil, err
	}
	var changes []Change
	accepted := Settings{}
	for _, f := range r.table.fields {
		value, ok := settings[f.Key]
		if !ok {
			continue
		}
		if was := before.Get(f.Key); value.Text != was {
			hint := r.restartHint(f, value.Text)
			if strict && hint != "" {
				return nil, fmt.Errorf("%s: needs restart: %s", f.Key, hint)
			}
			changes = append(changes, Change{Key: f.Key, Was: was, Value: value.Text, Later: hint})
			if hint != "" {
				continue
			}
		}
		// Set even an unchanged value. Otherwise, if it is an inherited default, it could change
		// together with the field that it inherits from.
		accepted[f.Key] = value
	}
	after := before.with(accepted)
	if err := after.validate(); err != nil {
		return nil, fmt.Errorf("some fields cannot change now, and the others do not fit without them: %w", err)
	}
	if err := r.apply(before, after); err != nil {
		return nil, err
	}
	r.values.Store(&after)
	return changes, nil
}

// restartHint says how to change a field that cannot change now. It returns "" for other fields.
func (r *Runtime) restartHint(f Field, value string) string {
	switch {
	case r.targetByKey[f.Key] == nil:
		return fmt.Sprintf("use --%s=%s, or set it in the configuration file", f.Key, command.Quote(value))
	case f.Live == WhileStopped && r.started():
		return "member leave, then this again, then init"
	}
	return ""
}

// apply changes the targets. If one fails, apply restores the others.
func (r *Runtime) apply(before, after Values) error {
	differs := func(key string) bool { return before.Get(key) != after.Get(key) }
	var changed []Target
	for _, t := range r.targets {
		if !slices.ContainsFunc(t.Keys, differs) {
			continue
		}
		if err := t.Apply(after.Get); err != nil {
			errs := []error{err}
			for _, done := range slices.Backward(changed) {
				errs = append(errs, done.Apply(before.Get))
			}
			return errors.Join(errs...)
		}
		changed = append(changed, t)
	}
	return nil
}
