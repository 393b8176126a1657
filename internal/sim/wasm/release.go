package wasm

import (
	"os"

	"peerlab.example/peerlab/internal/sim/goabi"
)

// producersName is the name of the custom section with the release of Go.
const producersName = "producers"

// goVersion reads the release of Go, such as "go1.25.0", from the beginning of the section
// "producers".
func (r *reader) goVersion() string {
	r.number() // of fields
	r.sized()  // "language"
	r.number() // of languages
	r.sized()  // "Go"
	return string(r.sized())
}

// Warning returns a message if the module in a file runs slowly, because it comes from an unsupported
// version of Go. It returns "" for all other files.
func Warning(file string) string {
	release := releaseIn(file)
	if release == "" || goabi.Supports(release) {
		return ""
	}
	return "the simulation takes about twice as long with " + release + "; " + goabi.Advice()
}

// releaseIn returns the release of Go that has built a module, or "". Modules are large, so it reads
// only the beginning of each section.
func releaseIn(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	beginning := make([]byte, 256)
	for at := int64(len(header)); ; {
		n, _ := f.ReadAt(beginning, at) // if it reads too little, r fails
		r := reader{rest: beginning[:n]}
		id, size := r.byte(), r.number()
		if r.failed {
			return ""
		}
		at += int64(n-len(r.rest)) + int64(size)
		if id == customSection && string(r.sized()) == producersName {
			return r.goVersion()
		}
	}
}
