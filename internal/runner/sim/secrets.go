package sim

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sim"
)

// Programs often print their configuration. Secrets are masked only in what leaves a simulation,
// because a check that saw masked text could pass by mistake.

// minSecretLength keeps values such as "true" and "5432" from garbling every log.
const minSecretLength = 6

// secretMask returns a function that replaces the values of secrets by their variables, or nil if
// the suite has none. It leaves a value that the suite spells out, such as the name of a peer.
func secretMask(spec *sim.Spec) func(string) string {
	if spec.Program == nil || len(spec.Program.Secrets) == 0 {
		return nil
	}
	secrets := spec.Program.Secrets
	suiteText := bytes.Join(slices.DeleteFunc(slices.Clone(spec.Sources), json.Valid), nil) // files of secrets are JSON
	nameOf := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		// Output is recorded line by line, so each line of a value is a secret too.
		lines := strings.FieldsFunc(secrets[name], func(r rune) bool { return r == '\n' || r == '\r' })
		for _, value := range append(lines, secrets[name]) {
			nameOf[value] = cmp.Or(nameOf[value], name)
		}
	}
	var pairs []string
	// Replace longer values first, because a shorter secret may be a prefix of a longer one.
	for _, value := range slices.SortedFunc(maps.Keys(nameOf), func(a, b string) int { return len(b) - len(a) }) {
		if len(value) >= minSecretLength && !bytes.Contains(suiteText, []byte(value)) {
			pairs = append(pairs, value, "$"+nameOf[value])
		}
	}
	return strings.NewReplacer(pairs...).Replace
}
