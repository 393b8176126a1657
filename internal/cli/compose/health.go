package compose

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Docker's defaults for a health check.
const (
	defaultInterval      = 30 * time.Second
	defaultStartInterval = 5 * time.Second
	defaultTimeout       = 30 * time.Second
	defaultRetries       = 3
)

// minReadyTimeout leaves time for a first start, even if the health check is impatient.
const minReadyTimeout = 30 * time.Second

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
