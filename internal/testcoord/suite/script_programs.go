package suite

import (
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// interpreters has the names of programs that run scripts, by the script's extension.
var interpreters = map[string][]string{
	".py": {"python", "pypy", "uv"}, ".rb": {"ruby"}, ".pl": {"perl"}, ".pm": {"perl"}, ".php": {"php"}, ".lua": {"lua"},
	".js": javaScript, ".mjs": javaScript, ".cjs": javaScript, ".ts": javaScript,
	".sh": {"sh", "bash", "dash", "zsh"}, ".jar": {"java"}, ".clj": {"bb", "clojure"}, ".exs": {"elixir"},
}

var (
	javaScript = []string{"node", "nodejs", "deno", "bun", "tsx", "ts-node"}
	// launchers start the program that an argument names.
	launchers = []string{"env", "timeout", "nice", "stdbuf", "taskset", "uv", "poetry", "npx", "bundle"}
)

// isScript reports whether word i is the script in a line such as "python3 -u main.py". A script
// runs in place, like any program, because it looks for its files there. Other arguments are
// copied, so that the program cannot change the user's files. The lists above need not be complete:
// an unrecognized script is copied together with its modules (see modulesOf).
func isScript(l words.Line, i int) bool {
	script := l.Words[i].Text
	// Walk back over flags and "run" to the word that would be the interpreter.
	for at, w := range slices.Backward(l.Words[:i]) {
		isModule := strings.HasPrefix(w.Text, "-m") // as in: python3 -mblack main.py
		if w.Text == "run" || strings.HasPrefix(w.Text, "-") && !isModule {
			continue
		}
		name := strings.TrimRight(filepath.Base(w.Text), "0123456789.")
		runs := at == 0 || slices.Contains(launchers, filepath.Base(l.First()))
		return runs && !strings.HasPrefix(script, "-") && slices.Contains(interpreters[filepath.Ext(script)], name)
	}
	return false
}

// isCode reports whether a file has the extension of a script.
func isCode(file string) bool { return interpreters[filepath.Ext(file)] != nil }
