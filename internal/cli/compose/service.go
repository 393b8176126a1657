package compose

import (
	"cmp"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file converts what a service runs.

func (b *block) program() {
	s := b.service
	image := quote(cmp.Or(s.Image, b.Name+"-"+s.name)) // the name that "docker compose build" gives
	args := slices.Concat(b.arguments(s.Entrypoint, "entrypoint"), b.arguments(s.Command, "command"))
	if s.Entrypoint != nil && len(args) > 0 {
		b.line("image", image)
		b.line("program", args...)
	} else {
		b.line("image", slices.Insert(args, 0, image)...)
	}
	if len(args) == 0 && (s.Entrypoint != nil || s.Command != nil) {
		b.reject("an empty command or entrypoint")
	}
	b.noteShown("the name of the image", s.Image, b.written.setting(s, "image"))
	if s.WorkingDir != "" {
		b.line("workdir", quote(s.WorkingDir))
		b.noteShown("the working directory", s.WorkingDir, b.written.setting(s, "working_dir"))
	}
	if s.User != "" {
		b.line("user", quote(s.User))
		b.noteShown("the user", s.User, b.written.setting(s, "user"))
	}
}

// noteBuilds names all services whose images the user must build.
func (c *converter) noteBuilds() {
	var names []string
	for _, s := range c.services() {
		if s.keys["build"] != nil {
			names = append(names, s.name)
		}
	}
	if len(names) > 0 {
		c.notes = append(c.notes, `peerlab builds no images; first run "docker compose build" for `+phrase.List(names))
	}
}

func (b *block) environment() {
	var unset []string
	for _, name := range sortedKeys(b.service.Environment) {
		if value := b.service.Environment[name]; value != nil {
			b.line("env", quote(name), "=", b.envValue(name, *value))
		} else {
			unset = append(unset, name)
		}
	}
	if len(unset) > 0 {
		b.comment("variables without a value keep that of the image, if any: %s", phrase.JoinFirst(unset, 5, ", "))
	}
}
