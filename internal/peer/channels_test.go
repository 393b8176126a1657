package peer

import (
	"context"
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/membership"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	appv1 "peerlab.example/peerlab/proto/peerlab/app/v1"
)

// reaches tries each channel from one peer to an ID at the address of another. Its keys are the
// beginnings of the rows in docs/operations.md.
func reaches(from, at *testPeer, id string) map[string]bool {
	ctx, cancel := context.WithTimeout(from.lab.t.Context(), time.Minute)
	defer cancel()
	own, to := from.app.peer, app.Member{ID: id, RPCAddr: at.RPCAddr()}
	got := map[string]bool{"gossip": from.hasMembership() && from.Alive() > 1}

	near, far := from.socket("dice"), at.socket("dice")
	defer near.Close()
	defer far.Close()
	_, _ = near.WriteTo([]byte("six"), app.Addr{Member: id, Service: "dice"})
	_ = far.SetReadDeadline(time.Now().Add(time.Second))
	_, _, err := far.ReadFrom(make([]byte, 9))
	got["packets"] = err == nil

	conn, err := own.Dial(to)
	if err == nil {
		_, err = appv1.NewAppServiceClient(conn).Confirm(ctx, &appv1.ConfirmRequest{})
	}
	got["gRPC"] = err == nil

	defer at.listens("echo").Close()
	_, err = own.Connect(ctx, id, "echo")
	got["connections"] = err == nil
	got["messages"] = own.Send(ctx, to, nil) == nil
	return got
}

func TestTrafficReachesOnlyItsAddressee(t *testing.T) {
	inLab(t, func(l *testLab) {
		for _, token := range []string{"", "sixteen bytes or more"} {
			security := secured(t, daemon.SecurityConfig{Token: token, Insecure: true})
			alice := l.joined("alice", noMembership, security)
			for _, there := range []Config{{Name: "bob"}, {Name: "carol"}, {Name: "bob", Group: "blue"}} {
				p := l.joined(there.Name, noMembership, security, func(c *Config, _ *Deps) { c.Group = there.Group })
				for channel, got := range reaches(alice, p, "bob@"+p.RPCAddr()) {
					if want := there.Name == "bob" && there.Group == "" && channel != "gossip"; got != want {
						t.Errorf("token %q, %s of group %q: %s: got %v, want %v", token, there.Name, there.Group, channel, got, want)
					}
				}
			}
		}
	})
}

// TestTableOfChannels checks the manual: which ports are open, and who gets through.
func TestTableOfChannels(t *testing.T) {
	need.Slow(t)
	row := regexp.MustCompile("(?m)^\\| (\\w+).* \\| `peer (--\\w+)`, (.*) \\| (.*) \\| (.*) \\| .* \\|$")
	rows := row.FindAllStringSubmatch(testfile.Read(t, "../../docs/operations.md"), -1)
	inLab(t, func(l *testLab) {
		ca, key, err := daemon.NewCA()
		if err != nil || len(rows) != 5 {
			t.Fatal(err, rows)
		}
		const token = "sixteen bytes or more"
		full := daemon.SecurityConfig{CA: ca, CAKey: key, Token: token}
		for _, profile := range []string{"fast", "none"} {
			for lacks, security := range map[string]daemon.SecurityConfig{
				"nothing": full, "token": {CA: ca, CAKey: key, Token: "not " + token}, "certificate": {Token: token, Insecure: true},
			} {
				place := func(c *Config, _ *Deps) {
					host := network.HostOf(c.Listen)
					c.Group, c.Listen, c.Gossip = profile+lacks, host+":1", host+":2"
					c.Tuning, _ = membership.Profile(profile)
				}
				alice, bob := l.joined("alice", place, secured(t, full)), l.joined("bob", place, secured(t, security))
				<-time.After(time.Second)
				got := reaches(bob, alice, alice.self().ID)
				for _, r := range rows {
					channel, flag, protocols, profiles, needs := r[1], r[2], r[3], r[4], r[5]
					open := profiles == "all" || profile != "none"
					if want := open && !strings.Contains(needs, lacks); got[channel] != want {
						t.Errorf("profile %s, %s, a peer that lacks %s: got %v, want %v", profile, channel, lacks, got[channel], want)
					}
					for protocol := range strings.SplitSeq(protocols, " and ") {
						if alice.listensAt(protocol, map[string]string{"--listen": ":1", "--gossip": ":2"}[flag]) != open {
							t.Errorf("profile %s: %s on the port of %s: want open = %v", profile, protocol, flag, open)
						}
					}
				}
				alice.crash()
				bob.crash()
			}
		}
	})
}

func (p *testPeer) listensAt(protocol, port string) bool {
	var socket io.Closer
	var err error
	if host := p.lab.network.Host(p.host); protocol == "TCP" {
		socket, err = host.Listen(p.ctx, p.host+port)
	} else {
		socket, err = host.ListenPacket(p.ctx, p.host+port)
	}
	if err == nil {
		_ = socket.Close()
	}
	return err != nil
}
