package compose

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/testcoord/program"
)

// health writes the lines that say when a service is ready.
func (b *block) health() {
	s, h := b.service, b.service.Healthcheck
	if b.isJob(s) {
		return
	}
	timing, settings := h.timing()
	switch {
	case h.Disable || len(h.Test) > 0 && h.Test[0] == "NONE":
		b.line("healthcheck", "none")
	case len(h.Test) > 1:
		test := b.arguments(h.Test[1:], "healthcheck", "test")
		if h.Test[0] == "CMD-SHELL" {
			test = slices.Insert(test, 0, "/bin/sh", "-c")
		}
		b.line("healthcheck", slices.Concat(settings, []string{"="}, test)...)
		b.checked, b.healthTimeout = append(b.checked, s.peers...), max(b.healthTimeout, timing.Within())
		return
	case len(settings) > 0:
		b.line("healthcheck", settings...)
	}
	b.unchecked = append(b.unchecked, s.peers...)
	if ports := s.tcpPorts(); len(ports) > 0 {
		b.line("expose", ports...)
	}
}

// timing returns the settings that the file has, as a value and as the words of a line.
func (h healthcheck) timing() (timing program.HealthTiming, settings []string) {
	read := func(name, text string) time.Duration {
		d, _ := time.ParseDuration(text) // Compose has checked it, unless it is absent
		if d > 0 {
			settings = append(settings, name, d.String())
		}
		return d
	}
	timing = program.HealthTiming{
		Interval: read("interval", h.Interval), Timeout: read("timeout", h.Timeout), Retries: h.Retries,
		StartPeriod: read("start_period", h.StartPeriod), StartInterval: read("start_interval", h.StartInterval),
	}
	if h.Retries > 0 {
		settings = append(settings, "retries", strconv.Itoa(h.Retries))
	}
	return timing, settings
}

// tcpPorts returns the container's ports and port ranges from "ports" and "expose".
func (s *service) tcpPorts() (ports []string) {
	entries := slices.Clone(s.Expose)
	for _, p := range s.Ports {
		entries = append(entries, fmt.Sprintf("%d/%s", p.Target, cmp.Or(p.Protocol, "tcp")))
	}
	for _, entry := range entries {
		port, _, _ := strings.Cut(entry, "/")
		if len(program.TCPPorts(entry)) > 0 && !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}
	return ports
}
