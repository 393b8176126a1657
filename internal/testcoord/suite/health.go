package suite

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the lines that say when a container is ready: "healthcheck", "expose" and
// "ready when up".

const healthExample = "healthcheck interval 5s timeout 1s = redis-cli ping"

func init() {
	forKind("healthcheck", 1, healthExample, (*parser).healthCheck,
		docRow{"healthcheck [SETTING VALUE]… [= ACTION]",
			"in a `for` block, changes [the `HEALTHCHECK`](images.md#health-checks) of the image; `healthcheck none` disables it"})
	forKind("expose", 1, "expose 80 8000-8002", (*parser).expose,
		docRow{"expose PORT…", "in a `for` block, replaces the `EXPOSE` of the image for `ready when up`; `expose none` removes it"})
}

// healthCheck parses a "healthcheck" line. Its action is both a probe and a command of that name.
func (p *parser) healthCheck(l words.Line) (err error) {
	s, settings, at := p.scope.spec, l, equalSign(l)
	if at > 0 {
		settings = l.Part(0, at)
	}
	if err := cmp.Or(p.scope.rejectDuplicate(l), p.checkContainerLine(settings)); err != nil {
		return err
	}
	if l.Is(1, "none") {
		s.NoHealthCheck = true
		return l.MustEndAt(2)
	}
	s.Health, err = readHealthTiming(settings.After(1))
	if err != nil || at < 0 {
		return err
	}
	if at == len(l.Words)-1 {
		return words.ErrorAt(l.Col(at), "", `missing action after "="; example: %s`, healthExample)
	}
	action, err := p.action(l.After(at+1), l.First())
	if err != nil {
		return err
	}
	action.IsHealthCheck = true
	s.Ready = append(s.Ready, program.Probe{Action: action})
	s.Commands = append(s.Commands, program.Command{Name: l.First(), Action: action})
	p.scope.lastReady, p.suite.neededClients[l.First()] = sourcePos{p.file, l.No}, true
	p.needAtEnd(l, CanCommand)
	return nil
}

func readHealthTiming(l words.Line) (h program.HealthTiming, err error) {
	durations := map[string]*time.Duration{
		"interval": &h.Interval, "timeout": &h.Timeout, "start_period": &h.StartPeriod, "start_interval": &h.StartInterval,
	}
	unused := []string{"interval", "timeout", "start_period", "start_interval", "retries"}
	for ; len(l.Words) > 0; l = l.After(2) {
		switch name := l.First(); {
		case !slices.Contains(unused, name):
			return h, l.OneOf(`"=" or a setting`, unused)
		case name == "retries":
			h.Retries, err = strconv.Atoi(l.After(1).First())
			if err != nil || h.Retries < 1 {
				return h, words.ErrorAt(l.Col(1), "", "expected a positive number; example: retries 3")
			}
		default:
			d, err := l.Duration(1)
			if err != nil {
				return h, err
			}
			*durations[name] = d.V
		}
		unused = slices.DeleteFunc(unused, func(name string) bool { return name == l.First() })
	}
	return h, nil
}

func (p *parser) expose(l words.Line) error {
	if err := cmp.Or(p.scope.rejectDuplicate(l), p.checkContainerLine(l)); err != nil {
		return err
	}
	p.scope.spec.Expose = textsOf(l.After(1))
	if l.Is(1, "none") {
		return l.MustEndAt(2)
	}
	for _, w := range l.Words[1:] {
		if len(program.TCPPorts(w.Text)) == 0 {
			return words.ErrorAt(w.Col, "", `invalid TCP port %s; write a number, a range such as 8000-8002, or only "none"`, w.Raw)
		}
	}
	return nil
}

// readyWhenUp handles "ready [within D] when up".
func (p *parser) readyWhenUp(l words.Line, within, every time.Duration) error {
	if every > 0 {
		return words.ErrorAt(l.Col(1), "", `"when up" has no interval; remove "every"`)
	}
	p.scope.spec.UpWithin = cmp.Or(within, crew.DefaultStartTimeout)
	p.atEnd(l, func() error {
		if !p.suite.Demands.SteadyService || !slices.ContainsFunc(p.peersInScope(), p.hasImage) {
			return words.ErrorAt(l.Col(0), "", `"ready when up" needs %q and an "image" line`, Edition)
		}
		if r, ok := p.runner(); ok && !slices.Contains(r.Can, CanReadImage) {
			p.note(l, `the runner %q cannot see the EXPOSE of an image; give each server an "expose" or "ready" line`, r.Name)
		}
		return nil
	})
	return nil
}
