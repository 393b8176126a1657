//go:build !(linux || darwin || freebsd || netbsd || openbsd)

package term

import (
	"context"
	"errors"
	"os"

	"peerlab.example/peerlab/internal/console"
)

// Available returns false, because Run is not supported on this system. Use Session.RunScript.
func Available() bool { return false }

// InBackground returns false, because this system has no jobs.
func InBackground(*os.File) bool { return false }

// KeepRunning does nothing, because terminals cannot stop processes on this system.
func KeepRunning() {}

// Run returns an error, because it is not supported on this system.
func Run(context.Context, *console.Session, Prompt, bool) error {
	return errors.New("the interactive prompt is not supported on this OS; use -e, -f or standard input")
}
