//go:build !linux

package netns

import (
	"errors"
	"io"
	"os/exec"
	"runtime"

	"github.com/rs/zerolog"
)

// errOnlyLinux is the error on all systems except Linux, because only Linux has network namespaces.
var errOnlyLinux = &MissingError{
	What: "Linux", Err: errors.New("this system is " + runtime.GOOS),
	Helps: "run the coordinator on Linux, or use --runner process, which injects faults in user space",
}

// Enter does nothing, because only Linux has user namespaces.
func Enter(bool) (code int, done bool, err error) { return 0, false, nil }

func isolate(*exec.Cmd) {}

func permitted() error { return errOnlyLinux }

func inside(string, func() error) error { return errOnlyLinux }

type packetLog struct{ io.Closer }

func (*packetLog) catchUp() {}

func readLog(string, zerolog.Logger, func(string, []byte)) (*packetLog, error) {
	return nil, errOnlyLinux
}
