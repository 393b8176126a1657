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
	if s.keys["build"] != nil {
		b.note(`peerlab builds no images; run "docker compose build" first`)
	}
	if s.User != "" {
		b.line("user", quote(s.User))
		b.noteShown("the user", s.User, b.written.setting(s, "user"))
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
		b.note("variables without a value keep that of the image, if any: %s", phrase.JoinFirst(unset, 5, ", "))
	}
}
