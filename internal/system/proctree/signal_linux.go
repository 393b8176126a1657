package proctree

import (
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// SignalNumber returns the value of Options.Stop for a signal such as SIGINT, int, 2 or SIGRTMIN+3.
func SignalNumber(text string) (int, error) {
	const firstRealTime, last = 34, 64 // as in the C library
	name, first := strings.TrimPrefix(strings.ToUpper(text), "SIG"), 0
	if n := unix.SignalNum("SIG" + name); n != 0 {
		return int(n), nil
	}
	if rest, ok := strings.CutPrefix(name, "RTMIN"); ok {
		name, first = "0"+strings.TrimPrefix(rest, "+"), firstRealTime
	}
	if n, err := strconv.Atoi(name); err == nil && first+n > 0 && first+n <= last {
		return first + n, nil
	}
	return 0, fmt.Errorf("unknown signal %q", text)
}
