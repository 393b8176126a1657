package program

import (
	"cmp"
	"slices"
	"time"
)

// Docker's defaults for a health check.
const (
	defaultInterval      = 30 * time.Second
	defaultStartInterval = 5 * time.Second
	defaultProbeTimeout  = 30 * time.Second
	defaultRetries       = 3
)

// minHealthWait leaves time for a start, because an impatient health check assumes that only one
// container starts at a time.
const minHealthWait = 30 * time.Second

// HealthTiming has the settings of a health check, named as in an image. Zero means unset.
type HealthTiming struct {
	Interval, Timeout, StartPeriod, StartInterval time.Duration
	Retries                                       int
}

// or takes each unset setting from fallback.
func (h HealthTiming) or(fallback HealthTiming) HealthTiming {
	return HealthTiming{
		Interval:      cmp.Or(h.Interval, fallback.Interval),
		Timeout:       cmp.Or(h.Timeout, fallback.Timeout),
		StartPeriod:   cmp.Or(h.StartPeriod, fallback.StartPeriod),
		StartInterval: cmp.Or(h.StartInterval, fallback.StartInterval),
		Retries:       cmp.Or(h.Retries, fallback.Retries),
	}
}

// Within returns the latest time at which Docker would call a new container unhealthy.
func (h HealthTiming) Within() time.Duration {
	round := cmp.Or(h.Interval, defaultInterval) + h.probeTimeout()
	return max(minHealthWait, h.StartPeriod+round*time.Duration(cmp.Or(h.Retries, defaultRetries)))
}

// every returns how often Docker probes a new container.
func (h HealthTiming) every() time.Duration {
	if h.StartPeriod > 0 {
		return min(h.StartPeriod, cmp.Or(h.StartInterval, defaultStartInterval))
	}
	return cmp.Or(h.Interval, defaultInterval)
}

func (h HealthTiming) probeTimeout() time.Duration { return cmp.Or(h.Timeout, defaultProbeTimeout) }

// applyHealthCheck combines the "healthcheck" lines of a server with the HEALTHCHECK of its image.
func (s *Spec) applyHealthCheck(i Image) {
	s.Health, s.Ready = s.Health.or(i.HealthTiming), slices.Clone(s.Ready)
	if len(s.Ready) == 0 && len(i.Health) > 0 {
		s.Ready = []Probe{{Action: Action{Line: i.Health, IsHealthCheck: true}}}
	}
	if s.NoHealthCheck {
		s.Ready = slices.DeleteFunc(s.Ready, func(p Probe) bool { return p.IsHealthCheck })
	}
	for n, p := range s.Ready {
		if p.IsHealthCheck {
			s.Ready[n].Within, s.Ready[n].Every = s.Health.Within(), s.Health.every()
		}
	}
}
