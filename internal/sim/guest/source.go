package guest

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/sockaddr"
)

// source says which source a program was built from, as far as Go records it. That can differ from
// the go.mod file, for example after "go build -modfile".
type source struct {
	replace  []string // arguments for "go mod edit"
	tags     string
	cgo      string // the variable CGO_ENABLED
	trimmed  bool   // with -trimpath
	vendored bool   // in the folder vendor, which may have other source than the modules
}

// sourceOf returns the source of a program in the module at root. If info is about a program of
// another module, the go.mod file decides.
func sourceOf(ctx context.Context, info *debug.BuildInfo, program, root string) (s source, err error) {
	if !describes(info, program) {
		return s, nil
	}
	for _, set := range info.Settings {
		switch set.Key {
		case "-tags":
			all := slices.DeleteFunc(strings.Split(set.Value, ","), func(tag string) bool { return tag == completeTag })
			s.tags = strings.Join(all, ",")
		case "-trimpath":
			s.trimmed = set.Value == "true"
		case "CGO_ENABLED":
			s.cgo = set.Value
		}
	}
	deps := info.Deps
	if info.Main.Sum != "" || info.Main.Replace != nil { // the module at root only uses the program
		deps = append(slices.Clone(deps), &info.Main)
	}
	for _, dep := range deps {
		by := dep
		if dep.Replace != nil {
			by = dep.Replace
		}
		with := by.Path + "@" + by.Version
		switch {
		case dep.Path == sockaddr.Module:
			continue
		case by.Version == "(devel)":
			if with, err = folderOf(ctx, by, root); err != nil {
				return s, err
			}
		case by.Sum == "":
			s.vendored = true
		}
		s.replace = append(s.replace, "-replace="+dep.Path+"="+with)
	}
	return s, nil
}

// describes reports whether build information is about the module of a program.
func describes(info *debug.BuildInfo, program string) bool {
	return info != nil && strings.HasPrefix(program+"/", info.Main.Path+"/")
}

// folderOf returns the folder of a module without a version. It is a replacement with a path, or a
// module of a workspace. Paths begin at the workspace if there is one.
func folderOf(ctx context.Context, m *debug.Module, root string) (string, error) {
	ask := func(args ...string) string {
		cmd := goCommand(ctx, args...)
		cmd.Dir = root
		out, _ := cmd.Output() // without output, there is no such folder
		return strings.TrimSpace(string(out))
	}
	switch {
	case filepath.IsAbs(m.Path):
		return m.Path, nil
	case strings.HasPrefix(m.Path, "."):
		if work := ask("env", "GOWORK"); filepath.IsAbs(work) {
			root = filepath.Dir(work)
		}
		return filepath.Join(root, m.Path), nil
	}
	dir := ask("list", "-m", "-f={{.Dir}}", m.Path)
	if dir == "" {
		return "", fmt.Errorf("this program was built in a workspace with the module %s, which is not there; run the program in that workspace, or name a guest with --guest", m.Path)
	}
	return dir, nil
}
