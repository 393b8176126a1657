package sim

import (
	"path"
	"slices"
	"strings"
)

// ProjectPath is a file or directory from a "files" or "mount" line. Workers get its content as an
// archive, which they open once for all seeds.
type ProjectPath struct {
	// These are those of a suite.ProjectPath.
	Name, From, Version string
	Peers               []string
	// Archive is a ZIP file with names for MachinePath. It is set before the run.
	Archive string
}

// MachinePath returns where a machine has an entry of a ProjectPath.
func MachinePath(name string) string {
	if path.IsAbs(name) {
		return name
	}
	return path.Join(DataDir, name)
}

// IsMount reports whether the path is from a "mount" line.
func (p ProjectPath) IsMount() bool { return path.IsAbs(p.Name) }

// IsFor reports whether a peer gets a copy.
func (p ProjectPath) IsFor(peer string) bool {
	return len(p.Peers) == 0 || slices.Contains(p.Peers, peer)
}

// Original returns the real path for a clean path on a machine, or "" if that is outside of p.
func (p ProjectPath) Original(machinePath string) string {
	below, inside := strings.CutPrefix(machinePath+"/", MachinePath(p.Name)+"/")
	if !inside {
		return ""
	}
	return path.Join(p.From, below)
}
