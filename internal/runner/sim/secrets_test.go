package sim

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/program"
)

func TestSecretWithSeveralLinesIsMaskedInLongOutput(t *testing.T) {
	t.Parallel()
	const key = "first line\nsecond line"
	book := record.New(record.Run{})
	book.Mask = secretMask(&sim.Spec{Program: &program.Spec{Secrets: map[string]string{"KEY": key}}})
	printed := record.Output{Lines: slices.Repeat(strings.Split(key, "\n"), 50), Failed: true}
	book.Write(record.Change{Step: &record.Step{Status: record.Failed, Outputs: []record.Output{printed}}})
	if got := book.Run().Steps[0].Outputs[0].Full; !slices.Equal(got, slices.Repeat([]string{"$KEY"}, 100)) {
		t.Errorf("got %q, want $KEY in each of 100 lines", got)
	}
}
