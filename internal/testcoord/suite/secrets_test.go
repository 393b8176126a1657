package suite

import (
	"fmt"
	"strings"
	"testing"
)

func parseWithSecrets(secrets, lines string) (*Suite, error) {
	src := "secrets s.json\npeers a\nprogram server\n" + lines
	return Parse("a.lab", []byte(src), Options{Table: table(), Read: reader(map[string]string{"s.json": secrets})})
}

func TestSecretsStayVariables(t *testing.T) {
	t.Parallel()
	s, err := parseWithSecrets(`{"token": "MARKED"}`, "env URL = x:$token\nready ping $token")
	if err != nil {
		t.Fatal(err)
	}
	own := s.Program.Of("a")
	if got, want := fmt.Sprint(own.Env, own.Ready[0].Line, own.Secrets), "URL=x:$token ping $token map[token:MARKED]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestErrorsShowNoSecrets(t *testing.T) {
	t.Parallel()
	const valid = `{"token": "MARKED"}`
	for _, tt := range []struct{ secrets, lines, want string }{
		{"token=MARKED", "env A = $token", "write a JSON object"},
		{`{"token=MARKED": ""}`, "", "invalid name"},
		{`{"PORT": "MARKED"}`, "", "$PORT is already a variable"},
		{valid, "secrets s.json", "$token is already a variable"},
		{valid, "secrets missing.json", "missing.json"},
		{valid, "x = $token", "$token is a secret"},
		{valid, "ready GET http://a/$token", "a URL cannot have a secret"},
	} {
		_, err := parseWithSecrets(tt.secrets, tt.lines)
		if got := fmt.Sprint(err); !strings.Contains(got, tt.want) || strings.Contains(got, "MARKED") {
			t.Errorf("%s with %q: got %s, want %s", tt.secrets, tt.lines, got, tt.want)
		}
	}
}

func TestMaskedValues(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		`{"url": "a:b", "mask": "c"}`:           "map[a:b:url c:mask]",
		`{"url": "a:b", "mask": {"PORT": "b"}}`: "map[b:PORT]",
		`{"url": "a:b", "mask": {}}`:            "map[]",
	} {
		s, err := parseWithSecrets(file, "env URL = $url")
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(s.Program.Masked); got != want {
			t.Errorf("%s: got %s, want %s", file, got, want)
		}
	}
}
