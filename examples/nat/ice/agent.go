package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
)

const (
	patience   = 10 * time.Second       // how long a request may take
	checkEvery = 200 * time.Millisecond // how often an agent tries each pair of addresses
)

// agent is one end of a connection.
type agent struct {
	ice  *ice.Agent
	conn *ice.Conn
}

// gather returns an offer: a user, a password and the candidates, with commas between them.
func (a *agent) gather(_ context.Context, url string) (string, error) {
	server, err := stun.ParseURI(url)
	if err != nil {
		return "", fmt.Errorf("%s: %w", url, err)
	}
	server.Username, server.Password = "peer", password
	a.ice, err = ice.NewAgentWithOptions(
		ice.WithUrls([]*stun.URI{server}),
		ice.WithNetworkTypes([]ice.NetworkType{ice.NetworkTypeUDP4}),
		ice.WithMulticastDNSMode(ice.MulticastDNSModeDisabled), // it is on by default
		ice.WithCheckInterval(checkEvery),
		ice.WithMaxBindingRequests(uint16(patience/checkEvery)), // the other agent may begin late
	)
	if err != nil {
		return "", err
	}
	user, secret, err := a.ice.GetLocalUserCredentials()
	offer, done := []string{user, secret}, make(chan struct{})
	collect := func(c ice.Candidate) {
		if c == nil {
			close(done)
			return
		}
		offer = append(offer, c.Marshal())
	}
	if err := errors.Join(err, a.ice.OnCandidate(collect), a.ice.GatherCandidates()); err != nil {
		return "", err
	}
	<-done
	return strings.Join(offer, ","), nil
}

func (a *agent) dial(ctx context.Context, offer string) (string, error) {
	return a.connect(ctx, offer, a.ice.Dial)
}

func (a *agent) accept(ctx context.Context, offer string) (string, error) {
	return a.connect(ctx, offer, a.ice.Accept)
}

// role is the method Dial or Accept of an agent.
type role func(ctx context.Context, user, password string) (*ice.Conn, error)

// connect returns the types of the two candidates that ICE has chosen, such as "srflx to relay".
func (a *agent) connect(ctx context.Context, offer string, open role) (_ string, err error) {
	parts := strings.Split(offer, ",")
	if a.ice == nil || len(parts) < 3 {
		return "", errors.New("first gather at both agents")
	}
	for _, text := range parts[2:] {
		c, err := ice.UnmarshalCandidate(text)
		if err == nil {
			err = a.ice.AddRemoteCandidate(c)
		}
		if err != nil {
			return "", err
		}
	}
	if a.conn, err = open(ctx, parts[0], parts[1]); err != nil {
		return "", fmt.Errorf("found no path within %v: %w", patience, err)
	}
	pair, err := a.ice.GetSelectedCandidatePair()
	if pair == nil {
		return "", errors.Join(errors.New("lost the path"), err)
	}
	return fmt.Sprint(pair.Local.Type(), " to ", pair.Remote.Type()), nil
}

var errNotConnected = errors.New("first dial or accept")

func (a *agent) send(_ context.Context, text string) (string, error) {
	if a.conn == nil {
		return "", errNotConnected
	}
	_, err := a.conn.Write([]byte(text))
	return "", err
}

func (a *agent) receive(context.Context, string) (string, error) {
	if a.conn == nil {
		return "", errNotConnected
	}
	if err := a.conn.SetReadDeadline(time.Now().Add(patience)); err != nil {
		return "", err
	}
	buffer := make([]byte, 1500)
	n, err := a.conn.Read(buffer)
	return string(buffer[:n]), err
}
