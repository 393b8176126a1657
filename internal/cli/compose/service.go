package compose

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file converts what a service runs.

// Docker's defaults for a health check.
const (
	defaultInterval      = 30 * time.Second
	defaultStartInterval = 5 * time.Second
	defaultTimeout       = 30 * time.Second
	defaultRetries       = 3
)

// minReadyTimeout leaves time for a first start, even if the health check is impatient.
const minReadyTimeout = 30 * time.Second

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

func (b *block) health() {
	s, h := b.service, b.service.Healthcheck
	isSet := s.keys["healthcheck"] != nil
	switch {
	case b.isJob(s):
		if isSet {
			b.note("the healthcheck of a job is ignored")
		}
	case h.Disable || len(h.Test) > 0 && h.Test[0] == "NONE":
		b.unchecked = append(b.unchecked, s.peers...)
		b.reject("disabling the HEALTHCHECK of an image")
	case len(h.Test) < 2:
		b.unchecked = append(b.unchecked, s.peers...)
		if isSet {
			b.note("a healthcheck without a test is ignored")
		}
	default:
		test := b.arguments(h.Test[1:], "healthcheck", "test")
		if h.Test[0] == "CMD-SHELL" {
			test = slices.Insert(test, 0, "/bin/sh", "-c")
		}
		within, every := h.timing()
		b.line("ready", "within", within.String(), "every", every.String(), strings.Join(test, " "))
		b.line("command", healthCommand, "=", strings.Join(test, " "))
		b.checked, b.healthTimeout = append(b.checked, s.peers...), max(b.healthTimeout, within)
	}
}

// timing returns when Docker would call a new container unhealthy, and how often it first probes it.
func (h healthcheck) timing() (within, every time.Duration) {
	startPeriod := durationOr(h.StartPeriod, 0)
	every = durationOr(h.Interval, defaultInterval)
	round := every + durationOr(h.Timeout, defaultTimeout)
	within = startPeriod + round*time.Duration(cmp.Or(h.Retries, defaultRetries))
	if startPeriod > 0 {
		every = min(startPeriod, durationOr(h.StartInterval, defaultStartInterval))
	}
	return max(within, minReadyTimeout), every
}

func durationOr(text string, fallback time.Duration) time.Duration {
	d, _ := time.ParseDuration(text) // Compose has checked it, unless it is absent
	return cmp.Or(d, fallback)
}
