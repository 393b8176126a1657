package suite

import "testing"

func TestJSONBodies(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		edition, body, want string
		warnings            int
	}{
		{"", `{"k":"YQ==","v":"$v"}`, `{"k":"YQ==","v":"$v"}`, 0},
		{"", `{"v": "$v"}`, `{"v": $v}`, 0},
		{"", `{"v": "red"}`, `{"v": red}`, 1},
		{Edition, `{ "k": ["a  \"b\"\n", "YQ=="], "v": "${v}" } -H "A: b"`, `{ "k": ["a  \"b\"\n", "YQ=="], "v": "$v" }`, 0},
		{Edition, `[not "JSON"]`, `[not JSON]`, 0},
	} {
		s, err := parse("x.lab", tt.edition+"\npeers a\nprogram sleep 1\ncommand put v = PUT http://a/ "+tt.body)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Program.Commands[0].Line[2:].String(); got != tt.want || len(s.Notes) != tt.warnings {
			t.Errorf("%+v: got %s with the warnings %q", tt, got, s.Notes)
		}
	}
}
