package netns

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// MissingError is returned if this machine lacks something that a lab needs.
type MissingError struct {
	What  string // such as "root"
	Helps string // advice for the user
	Err   error  // from the system
}

func (e *MissingError) Error() string {
	return fmt.Sprintf("network namespaces need %s: %v; %s", e.What, e.Err, e.Helps)
}

func (e *MissingError) Unwrap() error { return e.Err }

// packages names the package of each tool.
var packages = map[string]string{
	"ip": "iproute2", "nft": "nftables",
	"unshare": "util-linux", "mount": "mount or util-linux",
}

// find returns the path of a tool. It also looks in the directories that the PATH of ordinary users
// often lacks.
func find(tool string) (string, error) {
	for _, dir := range []string{"", "/usr/sbin/", "/sbin/", "/usr/bin/", "/bin/"} {
		if path, err := exec.LookPath(dir + tool); err == nil {
			return path, nil
		}
	}
	return "", &MissingError{What: "the command " + tool, Err: exec.ErrNotFound, Helps: "install " + packages[tool]}
}

// toolTimeout limits one call of ip. Calls usually take milliseconds, but the kernel may need
// a second to delete a namespace.
const toolTimeout = 30 * time.Second

// batch runs several commands of ip in one process, until the first failure. They run in the
// namespace ns, or in the namespace of this process if ns is empty.
func batch(ctx context.Context, tool, ns string, lines []string) error {
	if len(lines) == 0 {
		return nil
	}
	args := []string{"-batch", "-"}
	if ns != "" {
		args = append([]string{"-n", ns}, args...)
	}
	_, err := run(ctx, strings.Join(lines, "\n")+"\n", tool, args...)
	return err
}

// nftables loads rules into the namespace ns, in one transaction.
func nftables(ctx context.Context, ns, rules string) error {
	nft, err := find("nft")
	if err == nil {
		_, err = run(ctx, rules, "ip", "netns", "exec", ns, nft, "-f", "-")
	}
	return err
}

// run runs a tool and returns its output.
func run(ctx context.Context, input, tool string, args ...string) (string, error) {
	ctx, stop := context.WithTimeout(ctx, toolTimeout)
	defer stop()
	path, err := find(tool)
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, path, args...) //nolint:gosec // ip, with arguments of this package
	cmd.Stdin = strings.NewReader(input)
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	isolate(cmd)
	err = cmd.Run()
	if err == nil {
		return out.String(), nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	failed, reason := strings.Join(args, " "), ""
	// Find the first error message, and the line of a batch that has failed.
	for line := range strings.Lines(said.String()) {
		line = strings.TrimSpace(line)
		var n int
		if _, err := fmt.Sscanf(line, "Command failed -:%d", &n); err == nil {
			failed = strings.Split(input, "\n")[n-1]
		} else if reason == "" && !strings.HasPrefix(line, "Warning:") {
			reason = strings.TrimPrefix(line, "Error: ")
		}
	}
	if reason != "" {
		err = errors.New(reason)
	}
	return "", fmt.Errorf("%s %s: %w", tool, failed, err)
}
