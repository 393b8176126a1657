package compose

import (
	"strings"
	"testing"
)

func TestKeysPrintANoteOnlyIfTheUserMustAct(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ keys, line, note string }{
		{`"working_dir": "/app"`, "workdir /app", ""},
		{`"extra_hosts": ["x=::1", "X:127.0.0.1", "localhost=host-gateway"]`, "host    x 127.0.0.1", ""},
		{`"extra_hosts": ["x=host-gateway"]`, "host    x " + nowhere, "x is outside the test"},
		{`"read_only": true`, "# runs without read_only", ""},
		{`"hostname": "b"`, "# its peer is named b", ""},
		{`"build": {}`, "image   shop-a", "docker compose build"},
	} {
		p, err := decode([]byte(`{"name": "shop", "services": {"a": {` + tt.keys + `}}}`))
		if err != nil {
			t.Fatal(err)
		}
		c := convert(p, "shop")
		if got := c.blocks.String(); !strings.Contains(got, tt.line) || len(c.gaps) > 0 {
			t.Errorf("%s: got %s, want %q", tt.keys, got, tt.line)
		}
		if got := strings.Join(c.notes, "\n"); !strings.Contains(got, tt.note) || (got == "") != (tt.note == "") {
			t.Errorf("%s: got the notes %q, want %q", tt.keys, got, tt.note)
		}
	}
}

func TestObsoleteVersionIsNoWarning(t *testing.T) {
	t.Parallel()
	const version = "compose.yaml: the attribute `version` is obsolete, it will be ignored\n"
	for stderr, want := range map[string]bool{"": false, version: false, version + "The U variable is not set.\n": true} {
		if got := hasWarning(stderr); got != want {
			t.Errorf("%q: got %t, want %t", stderr, got, want)
		}
	}
}

func TestHostsAndSharesFromVariablesGetANote(t *testing.T) {
	t.Parallel()
	const written = `{"services": {"a": {"image": "x", "scale": 2, "extra_hosts": ["x=$IP", "y=127.0.0.3"],
		"volumes": [{"type": "bind", "source": "$FROM", "target": "/app"}]}}}`
	p, err := decode([]byte(strings.NewReplacer("$IP", "127.0.0.2", "$FROM", "src").Replace(written)))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.written.decode([]byte(written), nil); err != nil {
		t.Fatal(err)
	}
	notes := strings.Join(convert(p, "shop").notes, "\n")
	for what, want := range map[string]bool{"address of x": true, "address of y": false, "source of /app": true} {
		if got := strings.Contains(notes, what+" comes from a variable"); got != want {
			t.Errorf("%s: got the notes %q, want one: %t", what, notes, want)
		}
	}
}
