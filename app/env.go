package app

import (
	"fmt"
	"reflect"
)

// Getenv returns a variable of a peer's environment, or "" if it is not set. A suite sets one with
// the line "env NAME = VALUE", for example to choose a variant of the application.
//
// Where a peer is a process, Getenv is os.Getenv. With --fast and in go test, all peers share one
// process, so only Getenv sees the variables of the suite. There, a run fails if no peer has read
// one of them. Read them in Start.
//
// Every Peer that peerlab passes to Start works. A Peer of your own, such as a fake, needs the method
// Getenv(name string) string, or the call panics.
func Getenv(p Peer, name string) string {
	return p.(interface{ Getenv(name string) string }).Getenv(name)
}

// Setting parses a variable of [Getenv] as [Func] parses an argument of type T. If the variable is
// not set, Setting returns fallback. If it is invalid, Setting returns fallback and an error.
func Setting[T any](p Peer, name string, fallback T) (T, error) {
	arg, err := newArgument(&Param{Name: name}, reflect.TypeFor[T](), false)
	if err != nil {
		return fallback, fmt.Errorf("invalid setting %w", err)
	}
	text := Getenv(p, name)
	if text == "" {
		return fallback, nil
	}
	value, err := arg.parse(text)
	if err == nil && arg.kind == MemberName {
		err = setMember(reflect.Indirect(value), text, &Env{Members: p.Members})
	}
	if err != nil {
		return fallback, fmt.Errorf("invalid setting %s: %w", name, err)
	}
	setting, _ := value.Interface().(T) // fails only for a nil interface
	return setting, nil
}
