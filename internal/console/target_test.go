package console

import (
	"testing"

	"peerlab.example/peerlab/internal/command"
)

func TestPipeFormat(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		shell       string
		usual, want command.Format
	}{
		{"jq .", command.FormatTable, command.FormatJSON},
		{"/usr/bin/jq .", command.FormatYAML, command.FormatJSON},
		{"jq .", command.FormatJSONL, command.FormatJSONL},
		{"yq .", command.FormatTable, command.FormatYAML},
		{"less", command.FormatYAML, command.FormatYAML},
	} {
		if got := (resultTarget{kind: toPipe, what: tt.shell}).format(tt.usual); got != tt.want {
			t.Errorf("%s after %s: got %s, want %s", tt.shell, tt.usual, got, tt.want)
		}
	}
}
