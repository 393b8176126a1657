//go:build !unix && !windows

package docker

import "os/exec"

func setOwnProcessGroup(*exec.Cmd) {}
