package network

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/quantity"
)

// LinkSettings are the values that a line such as "link alice up 10Mbit/s" sets. Values that the
// line does not mention are zero or nil. Up and Down are in bytes per second.
type LinkSettings struct {
	Up, Down int64
	Latency  *time.Duration
}

// Apply returns a link with these settings in place of its own.
func (s LinkSettings) Apply(l Link) Link {
	return Link{Up: cmp.Or(s.Up, l.Up), Down: cmp.Or(s.Down, l.Down), Latency: *cmp.Or(s.Latency, &l.Latency)}
}

var linkWords = []string{"up", "down", "latency"}

// IsLinkSetting reports whether a word begins a setting of a link.
func IsLinkSetting(word string) bool { return slices.Contains(linkWords, word) }

// ParseLinkSettings reads "[up RATE] [down RATE] [latency D]" in any order. Amounts are as in
// ParseFault. Errors are *ParseError.
func ParseLinkSettings(text string) (s LinkSettings, err error) {
	p := &faultParser{text: text}
	p.split()
	for given := map[string]bool{}; len(given) == 0 || len(p.words) > 0; {
		word := p.next("a setting")
		if given[word] {
			p.failAt(p.last.at, "%q is given twice", word)
		}
		given[word] = true
		switch word {
		case "up":
			s.Up = p.bandwidth(p.nextAmount("a bandwidth after \"up\""))
		case "down":
			s.Down = p.bandwidth(p.nextAmount("a bandwidth after \"down\""))
		case "latency":
			s.Latency = new(p.linkLatency(p.nextAmount("a duration after \"latency\"")))
		default:
			p.failChoice(linkWords, "unknown link setting %q; the settings are %s", word, strings.Join(linkWords, ", "))
		}
	}
	if p.err != nil {
		p.err.Example = "link alice up 10Mbit/s down 50Mbit/s latency 10ms"
		return LinkSettings{}, p.err
	}
	return s, nil
}

// longestLinkDelay limits the latency of a link. A path adds up three of them (the link at each
// end, and the distance between), and the sum must stay within the 4 minutes that the kernel
// allows.
const longestLinkDelay = time.Minute

func (p *faultParser) linkLatency(text string) time.Duration {
	delay, err := quantity.Duration(text)
	switch {
	case err != nil:
		p.failAmount(text, "a fixed latency", "10ms")
	case delay < 0 || delay > longestLinkDelay:
		p.failAt(p.last.at, "latency %s: the latency of a link must be from 0 to 1m", text)
	}
	return delay
}

// Kinds returns Bandwidth if some link limits bandwidth, and Latency if some link has a latency. A
// kernel that can inject those kinds of faults can also enforce the links.
func (l Links) Kinds() (kinds []FaultKind) {
	limits, delays := false, slices.ContainsFunc(l.Between, func(d Distance) bool { return d.Latency > 0 })
	for _, own := range l.Own {
		limits, delays = limits || own.Up > 0 || own.Down > 0, delays || own.Latency > 0
	}
	if limits {
		kinds = append(kinds, Bandwidth)
	}
	if delays {
		kinds = append(kinds, Latency)
	}
	return kinds
}
