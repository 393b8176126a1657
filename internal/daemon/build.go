package daemon

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"

	nodev1 "peerlab.example/peerlab/proto/peerlab/node/v1"
)

// Version returns the version of this build, for a daemon with this role and name.
func Version(role, name string) *nodev1.VersionResponse {
	v := &nodev1.VersionResponse{
		Role: role, Name: name, Version: "(unknown)",
		GoVersion: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return v
	}
	v.Version = info.Main.Version
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			v.Revision = s.Value
		case "vcs.modified":
			v.Modified = s.Value == "true"
		}
	}
	return v
}

// VersionLine returns the version for people, such as "v0.1.0 (revision, go1.26 linux/amd64)".
func VersionLine() string {
	v := Version("", "")
	revision := ""
	if r := v.GetRevision(); r != "" {
		revision = r[:min(12, len(r))] + ", "
	}
	if v.GetModified() {
		revision += "modified, "
	}
	return fmt.Sprintf("%s (%s%s %s)", v.GetVersion(), revision, v.GetGoVersion(), v.GetPlatform())
}

type versionService struct {
	nodev1.UnimplementedNodeServiceServer
	answer *nodev1.VersionResponse
}

func (s versionService) Version(context.Context, *nodev1.VersionRequest) (*nodev1.VersionResponse, error) {
	return s.answer, nil
}
