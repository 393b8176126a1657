package compose

import (
	"cmp"
	"slices"
	"strings"
)

// This file converts when a service starts and restarts.

// The conditions of depends_on that do not wait for health.
const (
	whenStarted   = "service_started"
	whenCompleted = "service_completed_successfully"
)

// isJob reports whether another service waits for this one to exit.
func (p *project) isJob(s *service) bool {
	waits := func(other *service) bool { return other.DependsOn[s.name].Condition == whenCompleted }
	return slices.ContainsFunc(p.services(), waits)
}

func (b *block) dependencies() {
	for _, name := range sortedKeys(b.service.DependsOn) {
		other, condition := b.Services[name], b.service.DependsOn[name].Condition
		switch {
		case other == nil: // not enabled
		case condition == whenStarted && len(other.Healthcheck.Test) > 1, condition != whenCompleted && b.isJob(other):
			// "after" would wait longer than Compose does, and the other service may need this one.
			b.note("starts together with %s, not after it", name)
		default:
			b.line("after", other.peers...)
		}
	}
}

func (b *block) lifetime() {
	s := b.service
	policy, isLimited := cmp.Or(s.Restart, "no"), false
	if deployed := s.Deploy.Restart; deployed != nil {
		policy, isLimited = deployed.Condition, deployed.MaxAttempts > 0
	}
	restarts := policy != "no" && policy != "none"
	switch {
	case b.isJob(s):
		b.line("once")
		if restarts {
			b.note("a job is not restarted; if it fails, the run fails")
		}
	case restarts:
		b.line("respawn", "1s")
		if isLimited || strings.HasPrefix(policy, "on-failure") {
			b.note("restarts without a limit, also after exit status 0")
		}
	}
	if s.StopSignal != "" {
		b.line("stopsignal", quote(s.StopSignal))
	}
}
