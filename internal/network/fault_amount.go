package network

import (
	"math"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/quantity"
)

// amount parses what follows the kind of a fault, such as "100ms" or "10%".
func (p *faultParser) amount() {
	switch p.fault.Kind {
	case Partition, Unreachable, Reset:
	case Latency:
		p.latency(p.nextAmount("how much latency"))
		// A percentage may follow the latency, written as "10%" or, spaced, as "10 %".
		spaced := len(p.words) > 1 && p.words[1].text == "%" && isPercentage(p.words[0].text+"%")
		if len(p.words) > 0 && !p.words[0].quoted && (spaced || isPercentage(p.words[0].text)) {
			p.percentage(p.nextAmount(""))
		}
	case Bandwidth:
		p.fault.BytesPerSecond = p.bandwidth(p.nextAmount("how much bandwidth"))
	case DNS:
		p.effect()
	case Handshake:
		p.effect()
		p.percentage(p.nextAmount("the percentage"))
	case Loss, Duplicate, Reorder, Hangup, Fragment, Truncate:
		p.percentage(p.nextAmount("how much " + string(p.fault.Kind)))
	}
}

// effect parses the keyword that says whether a fault hangs.
func (p *faultParser) effect() {
	fail := failWords[p.fault.Kind]
	if effect := p.next(`"` + fail + `" or "hang"`); effect == "hang" {
		p.fault.Delay = Hang
	} else if effect != fail {
		p.failChoice([]string{fail, "hang"}, `expected %q or "hang", not %q`, fail, effect)
	}
}

// percentage parses an amount such as "10%".
func (p *faultParser) percentage(text string) {
	number, hasPercentSign := strings.CutSuffix(text, "%")
	share, err := strconv.ParseFloat(number, 64)
	switch good := err == nil && share >= 0 && share <= 100; {
	case !good:
		p.failAt(p.last.at, "%q is not a share from 0%% to 100%%", text)
	case !hasPercentSign:
		p.failChoice([]string{text + "%"}, "%q is not a share: a number and %%", text)
	}
	p.fault.Percent, p.zero = share, p.zero || share == 0
}

// longestDelay is the maximum latency. It is far longer than any protocol waits.
const longestDelay = time.Hour

func (p *faultParser) latency(text string) {
	normalized := strings.Replace(text, "+-", "±", 1)
	delayText, jitterText, hasJitter := strings.Cut(normalized, "±")
	if !hasJitter {
		jitterText = "0"
	}
	delay, err := quantity.Duration(delayText)
	jitter, jitterErr := quantity.Duration(jitterText)
	switch {
	case err != nil || jitterErr != nil:
		p.failAmount(text, "a latency", "100ms or 100ms±20ms")
	case delay < 0 || delay > longestDelay || jitter < 0 || jitter > delay:
		p.failAt(p.last.at, "latency %s: the latency must be from 0 to %s, and the jitter at most the latency", text, longestDelay)
	}
	p.fault.Delay, p.fault.Jitter, p.zero = delay, jitter, delay == 0
}

func (p *faultParser) bandwidth(text string) (bytesPerSecond int64) {
	if amount, ok := strings.CutSuffix(text, "b/s"); ok {
		p.failAt(p.last.at, "%q can mean bits or bytes: write %sbit/s or %[2]sB/s", text, amount)
	}
	q, ok := quantity.Parse(text)
	if rate := math.Round(q.Value); ok && q.Kind == quantity.Bandwidth && rate >= 1 && rate < 1<<53 {
		return int64(rate)
	}
	p.failAmount(text, "a bandwidth", "500KB/s, 1MB/s or 8Mbit/s")
	return 0
}
