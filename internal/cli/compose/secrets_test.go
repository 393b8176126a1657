package compose

import (
	"fmt"
	"testing"
)

func TestOnlyVariablesAreMasked(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ written, resolved, want string }{ // want has the masked values, params and private variables
		{`"environment": ["U=db://a:${PW}@db"]`, `"environment": {"U": "db://a:shells@db"}`, "map[PW:shells] map[] [a_U]"},
		{`"environment": ["U=merged"]`, `"environment": {"U": "merged"}`, "map[] map[a_U:merged] []"},
		{`"environment": ["U=x${PW}"]`, `"environment": {"U": "xshells"}`, "map[PW:shells U:xshells] map[] [a_U]"},
		{`"environment": ["U=${A:-${B:-inner}}"]`, `"environment": {"U": "inner"}`, "map[] map[] [a_U]"},
		{`"environment": ["U=${A:-${PW:-inner}}"]`, `"environment": {"U": "shells"}`, "map[PW:shells] map[] [a_U]"},
		{`"environment": ["U=a:${N}@tcp(db)"]`, `"environment": {"U": "a:80@tcp(db)"}`, "map[N:80 U:a:80@tcp(db)] map[] [a_U]"},
		{`"environment": ["U=db://db:${N}"]`, `"environment": {"U": "db://db:80"}`, "map[N:80] map[] [a_U]"},
		{`"env_file": "x"`, `"environment": {"U": "db://a:b@db"}`, "map[U:db://a:b@db U_password:b] map[] [a_U]"},
		{`"command": "sh --pw=$PW"`, `"command": ["sh", "--pw=shells"]`, "map[PW:shells] map[a_command:sh] [a_command_2]"},
		{`"command": "run $UNKNOWN"`, `"command": ["run", "value"]`, "map[command:value] map[] [a_command]"},
		{`"command": ["x\ry"]`, `"command": ["x\ry"]`, "map[] map[] [a_command]"},
	} {
		const frame = `{"services": {"a": {%s}}}`
		p, err := decode(fmt.Appendf(nil, frame, tt.resolved))
		if err != nil {
			t.Fatal(err)
		}
		if err := p.written.decode(fmt.Appendf(nil, frame, tt.written), nil); err != nil {
			t.Fatal(err)
		}
		p.variables = map[string]string{"PW": "shells", "N": "80"}
		c := convert(p, "shop")
		if got := fmt.Sprint(c.masked, c.params, sortedKeys(c.secrets)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.written, got, tt.want)
		}
	}
}
