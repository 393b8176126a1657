package membership

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
)

// Tuning has all timings and factors of membership. Many are settings of memberlist.
type Tuning struct {
	// Off is set by the profile none: the peer has no membership, and the timings mean nothing.
	Off bool

	ProbeInterval    time.Duration // between two probes; each goes to another member
	ProbeTimeout     time.Duration // of a direct answer; shorter than ProbeInterval
	IndirectChecks   int           // how many other members probe a member that did not answer
	SuspicionMult    int           // time to refute a suspicion: this * log10(members) * ProbeInterval
	SuspicionMaxMult int           // factor for that time while no other member confirms the suspicion
	AwarenessMax     int           // limits the factor by which an unhealthy node slows its probes
	GossipInterval   time.Duration // between two rounds of gossip
	GossipNodes      int           // how many members each round reaches
	GossipToTheDead  time.Duration // how long gossip still goes to a lost member
	RetransmitMult   int           // how often a peer passes on a message: this * log10(members)
	PushPullInterval time.Duration // between two full syncs with a random member
	StreamTimeout    time.Duration // of reading and writing in a full sync
	DialTimeout      time.Duration // of connecting for a full sync
	SyncInterval     time.Duration // least time between extra full syncs when members disagree
	HealInterval     time.Duration // first pause between attempts to reach lost members and seeds
	HealMax          time.Duration // longest such pause; it grows while nothing changes
	KeepGone         time.Duration // how long the peer lists gone members, and looks for lost ones
}

// NoMembership is the profile of peers that run their applications without membership.
const NoMembership = "none"

// Profiles returns the names of the profiles.
func Profiles() []string { return []string{"lan", "wan", "local", "fast", NoMembership} }

// Profile returns the timings of a profile: lan, wan and local as in memberlist (config.go,
// v0.7.0), or fast for tests.
func Profile(name string) (Tuning, error) {
	t := Tuning{
		ProbeInterval: time.Second, ProbeTimeout: 500 * time.Millisecond, IndirectChecks: 3,
		SuspicionMult: 4, SuspicionMaxMult: 6, AwarenessMax: 8,
		GossipInterval: 200 * time.Millisecond, GossipNodes: 3, GossipToTheDead: 30 * time.Second,
		RetransmitMult: 4, PushPullInterval: 30 * time.Second, StreamTimeout: 10 * time.Second,
		DialTimeout: 2 * time.Second, SyncInterval: time.Second,
		HealInterval: time.Second, HealMax: 4 * time.Second, KeepGone: time.Hour,
	}
	switch name {
	case "lan":
	case NoMembership:
		t.Off = true
	case "wan":
		t.ProbeInterval, t.ProbeTimeout, t.SuspicionMult = 5*time.Second, 3*time.Second, 6
		t.GossipInterval, t.GossipNodes, t.GossipToTheDead = 500*time.Millisecond, 4, time.Minute
		t.PushPullInterval, t.StreamTimeout, t.DialTimeout = time.Minute, 30*time.Second, 5*time.Second
		t.SyncInterval, t.HealInterval, t.HealMax = 5*time.Second, 5*time.Second, 15*time.Second
	case "local", "fast":
		t.ProbeTimeout, t.IndirectChecks, t.SuspicionMult = 200*time.Millisecond, 1, 3
		t.GossipInterval, t.GossipToTheDead, t.RetransmitMult = 100*time.Millisecond, 15*time.Second, 2
		t.PushPullInterval, t.StreamTimeout, t.DialTimeout = 15*time.Second, time.Second, time.Second
		if name == "local" {
			break
		}
		// Detection takes about 1.5 s with these, measured with 50 members.
		t.ProbeInterval, t.ProbeTimeout = 200*time.Millisecond, 100*time.Millisecond
		t.SuspicionMaxMult, t.RetransmitMult, t.GossipInterval = 3, 4, 20*time.Millisecond
		t.DialTimeout, t.SyncInterval = 500*time.Millisecond, 200*time.Millisecond
		t.HealInterval, t.HealMax = 300*time.Millisecond, 2*time.Second
	default:
		return Tuning{}, fmt.Errorf("unknown profile %q: use one of %s", name, strings.Join(Profiles(), ", "))
	}
	return t, nil
}

// Name returns the name of the profile with these timings, or "" if they belong to none.
func (t Tuning) Name() string {
	for _, name := range Profiles() {
		if profile, _ := Profile(name); profile == t {
			return name
		}
	}
	return ""
}

// Setting is one field of a Tuning. One of the two pointers is set.
type Setting struct {
	Name    string // for Set, such as "probe-interval"
	Summary string
	time    *time.Duration
	count   *int
	least   int  // of count
	most    int  // of count
	live    bool // it can change while a peer runs
}

// maxDuration bounds each duration. A longer one is a typing mistake, and the peer would seem to
// hang.
const maxDuration = 24 * time.Hour

// Fields returns all fields, in a fixed order.
func (t *Tuning) Fields() []Setting {
	return []Setting{
		{Name: "probe-interval", time: &t.ProbeInterval, Summary: "time between probes"},
		{Name: "probe-timeout", time: &t.ProbeTimeout, Summary: "timeout for a probe's ack"},
		{Name: "indirect-checks", count: &t.IndirectChecks, most: 32, Summary: "number of members for indirect probes"},
		{Name: "suspicion-mult", live: true, count: &t.SuspicionMult, least: 1, most: 100, Summary: "suspicion timeout multiplier"},
		{Name: "suspicion-max-mult", live: true, count: &t.SuspicionMaxMult, least: 1, most: 100, Summary: "timeout multiplier for unconfirmed suspicions"},
		{Name: "awareness-max", count: &t.AwarenessMax, least: 1, most: 100, Summary: "maximum Lifeguard local health multiplier"},
		{Name: "gossip-interval", time: &t.GossipInterval, Summary: "time between rounds of gossip"},
		{Name: "gossip-nodes", live: true, count: &t.GossipNodes, least: 1, most: 100, Summary: "gossip fanout per round"},
		{Name: "gossip-to-the-dead", live: true, time: &t.GossipToTheDead, Summary: "how long to keep gossiping to dead members"},
		{Name: "retransmit-mult", count: &t.RetransmitMult, least: 1, most: 100, Summary: "retransmit multiplier for gossip"},
		{Name: "push-pull-interval", time: &t.PushPullInterval, Summary: "time between full syncs"},
		{Name: "stream-timeout", time: &t.StreamTimeout, Summary: "timeout for reading and writing in a full sync"},
		{Name: "dial-timeout", live: true, time: &t.DialTimeout, Summary: "timeout for connecting"},
		{Name: "sync-interval", live: true, time: &t.SyncInterval, Summary: "shortest time between extra full syncs when members disagree"},
		{Name: "heal-interval", live: true, time: &t.HealInterval, Summary: "initial backoff for reconnecting to lost members"},
		{Name: "heal-max", live: true, time: &t.HealMax, Summary: "maximum backoff for reconnecting to lost members"},
		{Name: "keep-gone", live: true, time: &t.KeepGone, Summary: "how long members that left or were lost stay listed"},
	}
}

// Value returns the value as text.
func (f Setting) Value() string {
	if f.time != nil {
		return f.time.String()
	}
	return strconv.Itoa(*f.count)
}

// Set changes the field with that name. Call Validate afterwards.
func (t *Tuning) Set(name, value string) error {
	var names []string
	for _, f := range t.Fields() {
		if f.Name == name {
			return f.set(value)
		}
		names = append(names, f.Name)
	}
	return fmt.Errorf("unknown field %q: use one of %s", name, strings.Join(names, ", "))
}

func (f Setting) set(value string) error {
	if f.time != nil {
		d, err := app.ParseDuration(value)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		*f.time = d
		return nil
	}
	n, err := strconv.Atoi(value)
	if err != nil {
		return fmt.Errorf("%s: %q is not a whole number", f.Name, value)
	}
	*f.count = n
	return nil
}

// Validate lists all problems, one per line.
//
// When you add a rule that compares two fields, both or neither must be changeable while a peer
// runs. A running peer applies only the changeable fields of a valid Tuning, and the resulting mix
// of old and new values could otherwise break the rule.
func (t Tuning) Validate() error {
	if t.Off && t.Name() == "" {
		return errors.New("the profile none has no gossip, so it has no timings to change; choose another profile")
	}
	var errs []error
	for _, f := range t.Fields() {
		switch {
		case f.time != nil && (*f.time <= 0 || *f.time > maxDuration):
			errs = append(errs, fmt.Errorf("%s is %s; it must be above 0 and at most %s", f.Name, f.Value(), maxDuration))
		case f.count != nil && (*f.count < f.least || *f.count > f.most):
			errs = append(errs, fmt.Errorf("%s is %s; it must be from %d to %d", f.Name, f.Value(), f.least, f.most))
		}
	}
	if t.ProbeTimeout >= t.ProbeInterval {
		errs = append(errs, fmt.Errorf("probe-timeout (%s) must be shorter than probe-interval (%s)", t.ProbeTimeout, t.ProbeInterval))
	}
	if t.GossipInterval >= t.PushPullInterval {
		errs = append(errs, fmt.Errorf("gossip-interval (%s) must be shorter than push-pull-interval (%s)", t.GossipInterval, t.PushPullInterval))
	}
	if t.HealInterval > t.HealMax {
		errs = append(errs, fmt.Errorf("heal-interval (%s) must not be longer than heal-max (%s)", t.HealInterval, t.HealMax))
	}
	return errors.Join(errs...)
}
