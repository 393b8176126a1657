package netns

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
)

// newHubName returns a name for the hub, the namespace with the bridge of a run: peerlab-PID-LAB.
// PID is this process, which runs the lab, and LAB is random. The namespace of a peer is named
// peerlab-PID-LAB-PEER.
func newHubName() string { return fmt.Sprintf("peerlab-%d-%08x", os.Getpid(), rand.Uint32()) }

// abandoned reports whether a namespace belongs to a lab whose process has ended.
func abandoned(ns string) bool {
	m := regexp.MustCompile(`^peerlab-([0-9]{1,10})-[0-9a-f]{8}(-|$)`).FindStringSubmatch(ns)
	if m == nil {
		return false
	}
	_, err := os.Readlink("/proc/" + m[1] + "/exe") // missing for a zombie, too
	return errors.Is(err, fs.ErrNotExist)
}

// Sweep removes the namespaces of killed runs.
func Sweep(ctx context.Context) error {
	out, err := run(ctx, "", "ip", "netns", "list")
	if err != nil {
		return err
	}
	var dead []string
	for _, line := range strings.Split(out, "\n") {
		if ns, _, _ := strings.Cut(line, " "); abandoned(ns) {
			dead = append(dead, ns)
		}
	}
	return remove(ctx, dead)
}

// remove removes namespaces by name. It ignores those that another process has already removed.
func remove(ctx context.Context, names []string) error {
	var errs []error
	for _, ns := range names {
		_, err := run(ctx, "", "ip", "netns", "delete", ns)
		if err != nil && !strings.Contains(err.Error(), "No such file or directory") {
			errs = append(errs, err)
		}
		if err := os.Remove(hostsFile(ns)); !errors.Is(err, fs.ErrNotExist) { // only a hub has one
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
