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
		case condition == whenStarted, condition != whenCompleted && b.isJob(other):
			b.line("depends", "started", strings.Join(other.peers, " "))
		default:
			b.line("depends", "ready", strings.Join(other.peers, " "))
		}
	}
}

func (b *block) lifetime() {
	s := b.service
	policy := cmp.Or(s.Restart, "no")
	if deployed := s.Deploy.Restart; deployed != nil {
		policy = deployed.Condition
	}
	switch {
	case b.isJob(s):
		b.line("once")
	case strings.HasPrefix(policy, "on-failure"):
		b.line("respawn", "1s", "on-failure")
	case policy != "no" && policy != "none":
		b.line("respawn", "1s")
	}
	if s.StopSignal != "" {
		b.line("stopsignal", quote(s.StopSignal))
	}
}
