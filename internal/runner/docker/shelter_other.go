//go:build !unix && !windows

package docker

import "os/exec"

func shelter(*exec.Cmd) {}
