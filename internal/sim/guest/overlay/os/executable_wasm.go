//go:build wasip1

// This file replaces executable_wasm.go in Go's package os.

package os

// executable returns the name with which the program was started, as an absolute path. The disk of a
// machine has no such file.
func executable() (string, error) {
	name := runtime_args()[0]
	if name == "" || name[0] != '/' {
		name = "/" + name
	}
	return name, nil
}
