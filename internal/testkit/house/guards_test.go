package house

import (
	"go/ast"
	"go/parser"
	"go/token"
	"testing"
)

// parseText parses Go code.
func parseText(t *testing.T, text string) goFile {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "text.go", text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return goFile{name: "text.go", fset: fset, ast: file}
}

// TestGuards checks which code counts as opening a socket or starting a goroutine.
func TestGuards(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		text          string
		opens, starts bool
	}{
		"types that open nothing":   {`package p; import "net"; var l net.Listener; var c net.Conn`, false, false},
		"listen":                    {`package p; import "net"; var l, _ = net.Listen("tcp", ":0")`, true, false},
		"renamed import":            {`package p; import n "net"; var l, _ = n.ListenPacket("udp", ":0")`, true, false},
		"dialer":                    {`package p; import "net"; var d net.Dialer`, true, false},
		"listen config":             {`package p; import "net"; var d = &net.ListenConfig{}`, true, false},
		"lookup":                    {`package p; import "net"; var d = net.LookupHost`, true, false},
		"another package named net": {`package p; import "x/net"; var l = net.Listen`, false, false},
		"go statement":              {`package p; func f() { if true { go f() } }`, false, true},
		"method Go":                 {`package p; func f() { g.Go(f) }`, false, true},
		"time.AfterFunc":            {`package p; import "time"; var t = time.AfterFunc(1, nil)`, false, true},
		"channel and timer":         {`package p; import "time"; var t = time.NewTimer(1); var c chan int`, false, false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := parseText(t, test.text)
			net, found := file.localName("net", "net"), false
			ast.Inspect(file.ast, func(n ast.Node) bool {
				found = found || opens(n, net)
				return true
			})
			if found != test.opens {
				t.Errorf("opens = %v, want %v", found, test.opens)
			}
			if at := startsGoroutine(file); (at != "") != test.starts {
				t.Errorf("startsGoroutine = %q, want a goroutine: %v", at, test.starts)
			}
		})
	}
}

func TestCheckImport(t *testing.T) {
	t.Parallel()
	tests := []struct {
		from, to string
		allowed  bool
	}{
		{"internal/sim", "internal/testcoord/suite", true},
		{"internal/testcoord/suite", "internal/sim", false},
		{"internal/system/supervisor", "internal/testcoord/crew", false},
		{"internal/runner/sim", "internal/runner", true},
		{"cmd/peerlab", "", true},
		{"internal/cli", "", false},
		{"internal/lib/phrase", "app", false},
		{"internal/cli", "internal/simulator", false},
		{"internal/testcoord/suite", "internal/membership", false},
		{"internal/testcoord/lab", "internal/peer/workbench", true},
		{"internal/testcoord/program", "internal/peer/agent", true},
		{"internal/peer", "internal/testkit/need", false},
	}
	for _, test := range tests {
		if err := checkImport(test.from, test.to); (err == nil) != test.allowed {
			t.Errorf("%q imports %q: got %v, want it allowed: %v", test.from, test.to, err, test.allowed)
		}
	}
}
