package chaos

import (
	"cmp"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"
)

// Settings limit what a Generator draws.
type Settings struct {
	Kinds []Kind
	Peers []string
	// Length is how long the chaos lasts, or 0 if that is not known.
	Length time.Duration
	// Every is the mean time between faults, and Longest the length of the longest fault. Where they
	// are 0, the generator varies them.
	Every, Longest time.Duration
	// Aimed is set if each fault must hit the peer at which Draw aims, and no other.
	Aimed bool
}

// knob is for tuning only.
func knob(name string, usual float64) float64 {
	for _, kv := range strings.Fields(os.Getenv("KNOBS")) {
		if v, ok := strings.CutPrefix(kv, name+"="); ok {
			usual, _ = strconv.ParseFloat(v, 64)
		}
	}
	return usual
}

// Generator draws the faults of one run. They come in bursts, with quiet spells between them in which
// the program can recover. Each burst has its own time scale, because nobody knows the time-outs of
// the program.
type Generator struct {
	Settings
	random *rand.Rand
	// These fields stay the same during a run, and differ between seeds.
	weights map[Kind]float64
	temper  time.Duration // how long an event must have been missing to tempt for sure; 0 for never

	left   int           // the number of faults that the burst still has
	scale  time.Duration // of the burst
	victim string        // the peer that the latest fault has hit
	until  time.Duration // when all faults so far are over
	seen   map[string]time.Duration
}

// New returns a generator.
func New(random *rand.Rand, s Settings) *Generator {
	g := &Generator{Settings: s, random: random, seen: map[string]time.Duration{}, weights: map[Kind]float64{}}
	for _, k := range s.Kinds {
		g.weights[k] = map[Kind]float64{Partition: knob("part", 3), Latency: knob("lat", 2.5), Kill: knob("kill", 3), Freeze: 1, Loss: 0.7}[k]
		g.weights[k] = cmp.Or(g.weights[k], 0.4)
		if g.chance(knob("swarm", 0.3)) {
			g.weights[k] /= 20
		}
	}
	if s.Every == 0 && g.chance(knob("events", 0.7)) {
		g.temper = g.between(time.Duration(knob("tempmin", 500))*time.Millisecond, time.Duration(knob("tempmax", 8000))*time.Millisecond)
	}
	return g
}

func (g *Generator) longest() time.Duration {
	return cmp.Or(g.Longest, max(g.Length/2, 3*time.Second))
}

// Pause returns the time until the next fault.
func (g *Generator) Pause(now time.Duration) time.Duration {
	if g.Every > 0 {
		if g.scale == 0 {
			g.newBurst()
			return g.between(min(g.Every, cmp.Or(g.Length, g.Every))/20, min(g.Every, cmp.Or(g.Length, g.Every))/4)
		}
		g.newBurst()
		return g.upTo(2 * g.Every)
	}
	if g.left--; g.left > 0 {
		return g.between(g.scale/100, time.Duration(float64(g.scale)*knob("gap", 1)))
	}
	g.newBurst()
	quiet := g.upTo(time.Duration(knob("quiet", 2000)) * time.Millisecond)
	if g.Length > 0 {
		quiet = min(quiet, g.upTo(g.Length))
	}
	if g.chance(knob("recover", 0.5)) {
		quiet += max(0, g.until-now)
	}
	return quiet
}

func (g *Generator) newBurst() {
	g.left = 1 + g.random.IntN(int(knob("burst", 5)))
	g.scale = g.longest()
	if g.Longest == 0 {
		g.scale = g.between(min(time.Duration(knob("scalemin", 500))*time.Millisecond, g.scale/4), g.scale)
	}
}

// Tempts reports whether an event ends the pause, so that the next fault follows it at once. name
// tells events of other kinds and peers apart. Rare events are more tempting than frequent ones.
func (g *Generator) Tempts(now time.Duration, name string) bool {
	last, known := g.seen[name]
	g.seen[name] = now
	return g.temper > 0 && (!known || g.upTo(g.temper) < now-last) && g.chance(knob("tempt", 0.5))
}

// length returns the length of a fault.
func (g *Generator) length(k Kind) time.Duration {
	brief := knob("brief", 0.15)
	if k == Kill {
		brief = knob("briefkill", 0.6)
	}
	if g.chance(brief) {
		return g.between(time.Millisecond, g.scale/4)
	}
	return g.scale/4 + g.upTo(g.scale*3/4)
}

func (g *Generator) chance(p float64) bool { return g.random.Float64() < p }

func (g *Generator) upTo(d time.Duration) time.Duration {
	return time.Duration(g.random.Float64() * float64(d))
}

// between returns a time for which each order of magnitude is equally likely.
func (g *Generator) between(least, most time.Duration) time.Duration {
	least = max(least, 1)
	return time.Duration(float64(least) * math.Pow(float64(most)/float64(least), g.random.Float64()))
}

// rounded returns a time with two digits, so that people can read it.
func rounded(d time.Duration) time.Duration {
	unit := time.Millisecond
	for d >= 100*unit {
		unit *= 10
	}
	return max(d.Truncate(unit), time.Millisecond)
}
