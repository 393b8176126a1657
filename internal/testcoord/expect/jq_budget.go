package expect

import (
	"context"
	"math/big"
	"reflect"
)

// This file stops a user's jq expression that runs forever or builds huge values. The expression
// has been rewritten to call guard functions wherever a value can grow, and they report sizes here.

// These limits count steps and bytes instead of measuring time and memory. So an expression has the
// same result in every run, whatever else the process does.
const (
	// maxJQSteps limits the work of an expression. A limit of time would not do, because virtual time stands
	// still while the coordinator computes.
	maxJQSteps = 10_000_000
	// minValueBytes limits the size of each value that an expression builds. The limit grows by
	// valueBytesPerInputByte for each byte of the answers.
	minValueBytes          = 64 << 20
	valueBytesPerInputByte = 16
	// totalSizeFactor limits the total size of all values that an expression collects in arrays. The
	// total may be this many times the limit for one value.
	totalSizeFactor = 4
)

// The approximate bytes for an element of an array, and for a field of an object.
const (
	elementSize = 16
	fieldSize   = 48
)

// jqBudget is a context that is cancelled when an expression exceeds its limit of steps or memory.
// It can count steps because gojq calls Done before each one.
type jqBudget struct {
	context.Context //nolint:containedctx // it is a context

	steps          int  // the steps so far
	refunded       int  // the steps that guards have added, which do not count
	maxBytes, kept int  // the limit for one value, and the bytes collected in arrays so far
	tooLarge       bool // whether a guard has found a value too large
	// counted has the values that kept already includes, so that a shared one counts once. It holds
	// on to them, so that no other value gets their address.
	counted map[valueAddress]any
}

// valueAddress identifies a value that several others may share.
type valueAddress struct {
	start uintptr
	size  int
}

func (b *jqBudget) spent() bool { return b.steps-b.refunded > maxJQSteps || b.tooLarge }

func (b *jqBudget) Done() <-chan struct{} {
	b.steps++
	if !b.spent() {
		return b.Context.Done()
	}
	done := make(chan struct{})
	close(done)
	return done
}

func (b *jqBudget) Err() error {
	switch {
	case b.tooLarge:
		return ErrTooLarge
	case b.spent():
		return ErrEndless
	}
	return b.Context.Err()
}

// keep counts a value that goes into an array, and returns the bytes of all such values.
func (b *jqBudget) keep(v any) int {
	b.kept += wholeSize(v, totalSizeFactor*b.maxBytes-b.kept, b.counted)
	return b.kept
}

// ownSize returns the bytes of a value without the values in it.
func ownSize(v any) int {
	switch v := v.(type) {
	case string:
		return len(v)
	case []any:
		return len(v) * elementSize
	case map[string]any:
		return len(v) * fieldSize
	case *big.Int:
		return v.BitLen() / 8
	}
	return 0
}

// wholeSize returns the size of a value in bytes, including nested values. It stops once the size
// exceeds limit. If counted is not nil, values in it are skipped, and new ones are added to it.
func wholeSize(v any, limit int, counted map[valueAddress]any) int {
	size := ownSize(v)
	// Small values are not remembered, because the map entry would be larger than the value.
	if counted != nil && size > fieldSize {
		at := valueAddress{reflect.ValueOf(v).Pointer(), size}
		if counted[at] != nil {
			return 0
		}
		counted[at] = v
	}
	add := func(part any) {
		if size <= limit {
			size += wholeSize(part, limit-size, counted)
		}
	}
	switch v := v.(type) {
	case []any:
		for _, part := range v {
			add(part)
		}
	case map[string]any:
		for _, part := range v {
			add(part)
		}
	}
	return size
}
