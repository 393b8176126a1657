package membership

import (
	"bytes"
	"context"
	"encoding/json"
	"log"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/network"
	membershipv1 "peerlab.example/peerlab/proto/peerlab/membership/v1"
)

func TestProfilesAreValid(t *testing.T) {
	t.Parallel()
	for _, name := range Profiles() {
		p, err := Profile(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Validate(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		// Set accepts all values that Fields returns.
		copied := Tuning{Off: p.Off}
		for _, f := range p.Fields() {
			if f.Summary == "" {
				t.Errorf("%s has no summary", f.Name)
			}
			if err := copied.Set(f.Name, f.Value()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if d := cmp.Diff(p, copied); d != "" {
			t.Errorf("%s changed after Fields and Set:\n%s", name, d)
		}
	}
	if _, err := Profile("moon"); err == nil || !strings.Contains(err.Error(), "lan, wan, local, fast") {
		t.Errorf("unknown profile: got %v, want an error that lists the profiles", err)
	}
}

func TestTuningSetAndValidate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		settings []string // field=value
		set      string   // part of the error of Set
		validate []string // parts of the error of Validate
	}{
		{settings: []string{"probe-interval=200ms", "probe-timeout=0.1"}},
		{settings: []string{"probe-timeout=1s"}, validate: []string{"probe-timeout (1s) must be shorter than probe-interval (1s)"}},
		{settings: []string{"probe-timeout=2s"}, validate: []string{"probe-timeout (2s) must be shorter than probe-interval (1s)"}},
		{settings: []string{"gossip-interval=0"}, validate: []string{"gossip-interval is 0s; it must be above 0"}},
		{settings: []string{"gossip-interval=1m"}, validate: []string{"gossip-interval (1m0s) must be shorter than push-pull-interval (30s)"}},
		{settings: []string{"stream-timeout=25h"}, validate: []string{"at most 24h0m0s"}},
		{settings: []string{"heal-interval=5s"}, validate: []string{"heal-interval (5s) must not be longer than heal-max (4s)"}},
		{
			settings: []string{"suspicion-mult=0", "gossip-nodes=-1", "retransmit-mult=1000"},
			validate: []string{"suspicion-mult is 0; it must be from 1 to 100", "gossip-nodes is -1", "retransmit-mult is 1000"},
		},
		{settings: []string{"indirect-checks=0"}},
		{settings: []string{"probe-interval=fast"}, set: `probe-interval: "fast" is not a duration`},
		{settings: []string{"probe-interval=-1s"}, set: "not a duration"},
		{settings: []string{"gossip-nodes=many"}, set: `gossip-nodes: "many" is not a whole number`},
		{settings: []string{"warp=9"}, set: `unknown field "warp": use one of probe-interval, `},
	} {
		tuning, _ := Profile("lan")
		for _, s := range tt.settings {
			name, value, _ := strings.Cut(s, "=")
			err := tuning.Set(name, value)
			if (err == nil) != (tt.set == "") || err != nil && !strings.Contains(err.Error(), tt.set) {
				t.Errorf("set %s: %v, want %q", s, err, tt.set)
			}
		}
		err := tuning.Validate()
		if (err == nil) != (tt.validate == nil) {
			t.Errorf("Validate with %v: got %v, want %q", tt.settings, err, tt.validate)
		}
		for _, want := range tt.validate {
			if err != nil && !strings.Contains(err.Error(), want) {
				t.Errorf("Validate with %v: got %v, want %q", tt.settings, err, want)
			}
		}
	}
}

func TestConfigValidate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		change func(*Config)
		want   string
	}{
		{func(*Config) {}, ""},
		{func(c *Config) { c.Name = "" }, "name is empty"},
		{func(c *Config) { c.Name = strings.Repeat("n", 65) }, "name has 65 bytes; the limit is 64"},
		{func(c *Config) { c.Name = "a\x1b[31m" }, "cannot be printed"},
		{func(c *Config) { c.Name = "a\u202eb" }, "cannot be printed"},
		{func(c *Config) { c.Name = "\xff" }, "not valid UTF-8"},
		{func(c *Config) { c.Name = "älice with a blank" }, ""},
		{func(c *Config) { c.Group = "" }, "group is empty"},
		{func(c *Config) { c.Group = strings.Repeat("g", 129) }, "group has 129 bytes"},
		{func(c *Config) { c.Tuning = Tuning{} }, "probe-interval is 0s"},
	} {
		c := DefaultConfig("127.0.0.1:7000")
		c.Name, c.BindAddr = "alice", "10.0.0.1:0"
		tt.change(&c)
		n, err := Listen(t.Context(), c, network.NewMemory().Host("10.0.0.1"), zerolog.Nop())
		if err == nil {
			_ = n.Close()
		}
		switch {
		case tt.want == "" && err != nil:
			t.Errorf("%+v: %v", c, err)
		case tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)):
			t.Errorf("got %v, want %q", err, tt.want)
		}
	}
}

// node returns a node of memberlist with this announcement.
func node(t *testing.T, name string, meta *membershipv1.Meta) *memberlist.Node {
	t.Helper()
	b, err := proto.Marshal(meta)
	if err != nil {
		t.Fatal(err)
	}
	return &memberlist.Node{Name: name, Addr: net.IPv4(10, 0, 0, 1), Port: 7946, Meta: b, PMin: 1, PMax: 5, PCur: 2}
}

func TestStrangersAreRefused(t *testing.T) {
	t.Parallel()
	secret := newSecret("10.0.0.1:7000", "10.0.0.1:7946")
	id := idOf(secret)
	good := membershipv1.Meta{RpcAddr: "10.0.0.1:7000", JoinedAt: 7, Apps: []string{"chat"}, Proof: proofOf(secret)}
	for _, tt := range []struct {
		what   string
		name   string
		change func(*memberlist.Node, *membershipv1.Meta)
		ok     bool
	}{
		{"good", "alice~" + id, nil, true},
		{"no id", "alice~", nil, false},
		{"no name", "~1234", nil, false},
		{"no ~ between name and id", "alice", nil, false},
		{"control characters in the name", "a\x1bb~" + id, nil, false},
		{"control characters in the address", "alice~" + id, func(_ *memberlist.Node, m *membershipv1.Meta) { m.RpcAddr = "\r\n" }, false},
		{"control characters in an application", "alice~" + id, func(_ *memberlist.Node, m *membershipv1.Meta) { m.Apps = []string{"\a"} }, false},
		{"no gRPC address", "alice~" + id, func(_ *memberlist.Node, m *membershipv1.Meta) { m.RpcAddr = "" }, false},
		{"another gRPC address", "alice~" + id, func(_ *memberlist.Node, m *membershipv1.Meta) { m.RpcAddr = "0.0.0.1:7000" }, false},
		{"another gossip address", "alice~" + id, func(n *memberlist.Node, _ *membershipv1.Meta) { n.Port++ }, false},
		{"the addresses of another member", "bob~1234", nil, false},
		{"many applications", "alice~" + id, func(_ *memberlist.Node, m *membershipv1.Meta) { m.Apps = slices.Repeat([]string{"a"}, 33) }, false},
		{"another version of the protocol", "alice~" + id, func(n *memberlist.Node, _ *membershipv1.Meta) { n.PMax = 4 }, false},
		{"another version of delegates", "alice~" + id, func(n *memberlist.Node, _ *membershipv1.Meta) { n.DMin = 9 }, false},
	} {
		d := delegate{testGuard().Peer}
		meta := proto.CloneOf(&good)
		n := node(t, tt.name, meta)
		if tt.change != nil {
			tt.change(n, meta)
			n.Meta = node(t, tt.name, meta).Meta
		}
		if err := d.NotifyAlive(n); (err == nil) != tt.ok || (d.refused.total.Load() == 0) != tt.ok {
			t.Errorf("%s: NotifyAlive returned %v and counted %d refusals", tt.what, err, d.refused.total.Load())
		}
	}
	m, err := decodeMeta(node(t, "ali~ce~"+id, &good))
	want := app.Member{
		ID: id, Name: "ali~ce", Addr: "10.0.0.1:7946", RPCAddr: "10.0.0.1:7000", State: app.Alive,
		JoinedAt: time.Unix(0, 7), Apps: []string{"chat"},
	}
	if d := cmp.Diff(want, m); err != nil || d != "" {
		t.Errorf("decodeMeta returned the error %v and this member (-want +got):\n%s", err, d)
	}
}

func TestLogOfMemberlist(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ line, level, message string }{
		{"[DEBUG] memberlist: Stream connection from=x", "debug", "Stream connection from=x"},
		{"[INFO] memberlist: Suspect bob~1 has failed", "info", "Suspect bob~1 has failed"},
		{"[WARN] memberlist: Refuting a suspect message", "info", "Refuting a suspect message"},
		{"[ERR] memberlist: Failed to send ping", "error", "Failed to send ping"},
		{"[ERROR] memberlist: Failed to compress", "error", "Failed to compress"},
		{"Err: Could not set the deadline", "warn", "Err: Could not set the deadline"},
		{"[ERR", "warn", "[ERR"},
		{"", "warn", ""},
	} {
		var out bytes.Buffer
		newLogger(t.Context(), zerolog.New(&out)).Printf("%s", tt.line)
		var got struct{ Level, Message string }
		if err := json.Unmarshal(out.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		if got.Level != tt.level || got.Message != tt.message {
			t.Errorf("%q became %+v", tt.line, got)
		}
	}
	var out bytes.Buffer
	l := newLogger(t.Context(), zerolog.New(&out).Level(zerolog.WarnLevel))
	l.Print("[INFO] memberlist: not shown")
	if out.Len() > 0 {
		t.Errorf("a line below the level of the logger was logged: %s", out.String())
	}
	if l := newLogger(t.Context(), zerolog.Nop()); l.Writer() == (&log.Logger{}).Writer() {
		t.Error("the logger has no writer")
	}
}

// TestRepeatedWarnings checks that warnings do not fill the log when memberlist repeats them with
// every packet, or when strangers cause them.
func TestRepeatedWarnings(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		l := newLogger(t.Context(), zerolog.New(&out).Level(zerolog.InfoLevel))
		for i := range 1200 { // 20 minutes
			l.Printf("[ERR] memberlist: Failed to send gossip to 10.0.0.%d:7946: no route", i%200)
			time.Sleep(time.Second) //nolint:forbidigo // virtual time
		}
		l.Printf("[WARN] memberlist: Refuting a suspect message (from: bob~1)")
		want := `{"level":"error","message":"Failed to send gossip to 10.0.0.0:7946: no route"}
{"level":"error","message":"Failed to send gossip to 10.0.0.0:7946: no route"}
{"level":"info","message":"Refuting a suspect message (from: bob~1)"}
`
		if d := cmp.Diff(want, out.String()); d != "" {
			t.Errorf("(-want +got):\n%s", d)
		}
	})
}

// TestQuietShutdown checks that an exchange that the shutdown interrupts causes no warning.
func TestQuietShutdown(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	log := zerolog.New(&out).Level(zerolog.WarnLevel)
	tr, err := listen(t.Context(), network.NewMemory().Host("10.0.0.1"), "10.0.0.1:0", log, func() Tuning { return Tuning{} })
	if err != nil {
		t.Fatal(err)
	}
	if err := tr.Shutdown(); err != nil {
		t.Fatal(err)
	}
	tr.logger.Print("[ERR] memberlist: Push/Pull with bob~1 failed: context canceled")
	if out.Len() > 0 {
		t.Errorf("the log warns after the shutdown: %s", &out)
	}
}

// TestWarningAboutUDP checks that the log warns about blocked UDP, but not when partitions heal.
func TestWarningAboutUDP(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l := newLogger(t.Context(), zerolog.New(&out).Level(zerolog.InfoLevel))
	fail := func(probes int) {
		for range probes {
			l.Print("[WARN] memberlist: Was able to connect to bob~1 over TCP but UDP probes failed, network may be misconfigured")
		}
	}
	fail(5)
	if out.Len() > 0 {
		t.Errorf("the log warns after a few failures: %s", out.String())
	}
	fail(50)
	if !strings.Contains(out.String(), "UDP probes failed") {
		t.Errorf("the log has no warning about blocked UDP: %s", out.String())
	}
}

// TestRetuneDuringSuspicion checks that new settings do not shorten a suspicion that has begun,
// because memberlist does not shorten it either.
func TestRetuneDuringSuspicion(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tuning, err := Profile("lan")
		if err != nil {
			t.Fatal(err)
		}
		v := newView(app.Member{ID: "1", Name: "alice"}, func() Tuning { return tuning })
		v.applyAnnouncement("bob~2", app.Member{ID: "2", Name: "bob"}, "")
		v.applyRumour(rumour{kind: msgSuspect, Node: "bob~2", Incarnation: 1})
		tuning.SuspicionMult, tuning.SuspicionMaxMult = 1, 1
		<-time.After(20 * time.Second)
		if events := v.update(v.tick); len(events) > 0 {
			t.Errorf("the suspicion ended too early: %v", events)
		}
		<-time.After(time.Minute)
		if events := v.update(v.tick); len(events) != 1 || events[0].Change != app.Recovered {
			t.Errorf("got %v, want that bob has recovered", events)
		}
	})
}

func TestListMembers(t *testing.T) {
	t.Parallel()
	s := NewService(func() []app.Member {
		return []app.Member{
			{ID: "1", Name: "alice", Addr: "a:1", RPCAddr: "a:2", State: app.Suspect, Apps: []string{"chat"}, RTT: time.Millisecond, Self: true},
			{ID: "2", State: app.Left}, {ID: "3", State: app.Lost}, {ID: "4", State: app.Alive}, {ID: "5"},
		}
	})
	resp, err := s.ListMembers(context.Background(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var states []membershipv1.State
	for _, m := range resp.GetMembers() {
		states = append(states, m.GetState())
	}
	want := []membershipv1.State{2, 3, 4, 1, 0}
	if d := cmp.Diff(want, states); d != "" {
		t.Error(d)
	}
	if m := resp.GetMembers()[0]; m.GetRttNs() != 1e6 || !m.GetSelf() || m.GetRpcAddr() != "a:2" || m.GetApps()[0] != "chat" {
		t.Errorf("alice is listed with wrong fields: %v", m)
	}
}

func TestDigest(t *testing.T) {
	t.Parallel()
	a, b := newStory(t).view, newStory(t).view
	announce := func(v *view, node, meta string) {
		v.applyAnnouncement(node, app.Member{Name: node}, meta)
	}
	same := func(what string, want bool) {
		t.Helper()
		x, _ := a.digest()
		y, _ := b.digest()
		if got := x == y; got != want {
			t.Errorf("%s: equal digests: %t, want %t", what, got, want)
		}
	}
	announce(a, "x", "")
	announce(a, "y", "")
	announce(b, "y", "")
	same("a node is missing", false)
	announce(b, "x", "")
	same("in another order", true)
	announce(b, "x", "announcement")
	same("another announcement", false)
	announce(a, "x", "announcement")
	same("the same announcement", true)
	suspicion := rumour{kind: msgSuspect, Node: "x", Incarnation: 1}
	a.applyRumour(suspicion)
	same("suspected at one node", false)
	b.applyRumour(suspicion)
	same("suspected at both nodes", true)
	a.applyDrop("x")
	same("gone at one node, suspected at the other", true)
	b.applyRumour(rumour{kind: msgAlive, Node: "x", Incarnation: 2})
	same("refuted at one node", false)
}
