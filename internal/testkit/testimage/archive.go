package testimage

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"runtime"
	"slices"
	"strings"
)

// Archive returns an image in the format of "docker save". Its programs get their shared libraries.
func Archive(name string, contents Contents) ([]byte, error) {
	files, err := contents.read()
	if err != nil {
		return nil, err
	}
	type object = map[string]any
	dirs, volumes := []tar.Header{{Name: "tmp", Mode: 0o1777}}, object{}
	for _, dir := range contents.Volumes {
		dirs, volumes[dir] = append(dirs, tar.Header{Name: dir[1:], Mode: 0o700, Uid: 999, Gid: 999}), object{}
	}
	ports := object{}
	for _, port := range contents.Expose {
		ports[port] = object{}
	}
	layer, err := pack(files, dirs, contents.Entries)
	if err != nil {
		return nil, err
	}
	config, configErr := json.Marshal(object{
		"os": "linux", "architecture": runtime.GOARCH,
		"config": object{
			"Entrypoint": contents.Entrypoint, "Cmd": contents.Cmd, "User": contents.User,
			"WorkingDir": contents.WorkingDir, "StopSignal": contents.StopSignal, "Volumes": volumes,
			"Healthcheck": object{"Test": contents.Healthcheck}, "ExposedPorts": ports,
			"Env": append([]string{"PATH=/bin"}, contents.Env...),
		},
		"rootfs": object{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
	manifest, manifestErr := json.Marshal([]object{
		{"Config": "config.json", "RepoTags": []string{name}, "Layers": []string{"layer.tar"}},
	})
	image, err := pack(map[string][]byte{"manifest.json": manifest, "config.json": config, "layer.tar": layer}, nil, nil)
	return image, errors.Join(configErr, manifestErr, err)
}

// read returns all files of the image by their paths, without the first slash.
func (c Contents) read() (map[string][]byte, error) {
	sources := map[string]string{}
	maps.Copy(sources, c.Files)
	for _, name := range c.Programs {
		source, err := exec.LookPath(name)
		if err != nil {
			return nil, err
		}
		sources["/bin/"+path.Base(name)] = source
	}
	for _, source := range slices.Collect(maps.Values(sources)) {
		for _, library := range libraries(source) {
			sources[library] = library
		}
	}
	files := map[string][]byte{}
	for target, text := range c.Texts {
		files[target[1:]] = []byte(text)
	}
	for target, source := range sources {
		data, err := os.ReadFile(source)
		if err != nil {
			return nil, err
		}
		files[strings.TrimPrefix(path.Clean(target), "/")] = data
	}
	return files, nil
}

// libraries returns the loader and the shared libraries that a file needs.
func libraries(file string) (paths []string) {
	binary, err := elf.Open(file)
	if err != nil {
		return nil // not a program
	}
	defer func() { _ = binary.Close() }()
	for _, segment := range binary.Progs {
		if segment.Type == elf.PT_INTERP { // ldd omits the loader of a program without libraries
			loader, _ := io.ReadAll(segment.Open()) // a wrong name fails when the file is read
			paths = append(paths, strings.TrimRight(string(loader), "\x00"))
		}
	}
	output, _ := exec.Command("ldd", file).Output() //nolint:gosec // ldd fails for static programs
	for word := range strings.FieldsSeq(string(output)) {
		if path.IsAbs(word) {
			paths = append(paths, word)
		}
	}
	return paths
}

// pack returns a tar archive with files that all users can run, further directories, and other entries.
func pack(files map[string][]byte, further, last []tar.Header) ([]byte, error) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	dirs := map[string]tar.Header{}
	addAbove := func(name string) {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			dirs[dir] = tar.Header{Mode: 0o755}
		}
	}
	for name, data := range files {
		packed.Grow(len(data) + 1<<20)
		addAbove(name)
	}
	for _, dir := range further {
		addAbove(dir.Name)
		dirs[dir.Name] = dir
	}
	for _, name := range slices.Sorted(maps.Keys(dirs)) {
		dir := dirs[name]
		dir.Typeflag, dir.Name = tar.TypeDir, name+"/"
		if err := w.WriteHeader(&dir); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(files[name]))}); err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	for _, entry := range last {
		if err := w.WriteHeader(&entry); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return packed.Bytes(), err
}
