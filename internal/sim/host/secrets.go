package host

import (
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim"
)

// minSecretLength keeps values such as "true" and "5432" from garbling every log.
const minSecretLength = 6

// secretMask replaces the values of a suite's secrets by their variables. The zero value has none.
type secretMask struct{ replacer *strings.Replacer }

func newSecretMask(spec *sim.Spec) secretMask {
	if spec.Program == nil || len(spec.Program.Secrets) == 0 {
		return secretMask{}
	}
	secrets := spec.Program.Secrets
	names := slices.Sorted(maps.Keys(secrets))
	// Longer values come first, or the rest of one that begins with another would show.
	slices.SortStableFunc(names, func(a, b string) int { return len(secrets[b]) - len(secrets[a]) })
	var pairs []string
	for _, name := range names {
		if len(secrets[name]) >= minSecretLength {
			pairs = append(pairs, secrets[name], "$"+name)
		}
	}
	return secretMask{strings.NewReplacer(pairs...)}
}

// apply masks the data of one write.
func (m secretMask) apply(output []byte) []byte {
	if m.replacer == nil {
		return output
	}
	return []byte(m.replacer.Replace(string(output)))
}
