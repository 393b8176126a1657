package gobuild

import (
	"os"
	"slices"
	"strings"
)

// HasRace reports whether the program was built with the race detector. b may be nil.
func (b *Binary) HasRace() bool { return b != nil && b.Setting("-race") == "true" }

// RaceInFlags reports whether GOFLAGS asks for the race detector.
func RaceInFlags() bool {
	isRace := func(flag string) bool { return strings.TrimSuffix(bareFlag(flag), "=true") == "race" }
	return slices.ContainsFunc(flagWord.FindAllString(os.Getenv("GOFLAGS"), -1), isRace)
}
