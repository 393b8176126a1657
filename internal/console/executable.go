package console

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

// Executable returns the name of this program, for commands that people copy.
func Executable() string {
	// Test binaries are not programs that people run.
	if name := filepath.Base(os.Args[0]); !strings.HasSuffix(name, ".test") {
		return name
	}
	return "peerlab"
}

// ownCommand matches the name peerlab at the start of a command line.
var ownCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[^/\w])peerlab( (?:bootstrap|certs|completion|console|coordinator|new|peer|version)\b)`)
})

// OwnName replaces the name peerlab in command lines by the name of this program.
func OwnName(text string) string {
	return ownCommand().ReplaceAllString(text, "${1}"+Executable()+"$2")
}
