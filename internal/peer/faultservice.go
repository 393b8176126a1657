package peer

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	faultv1 "peerlab.example/peerlab/proto/peerlab/fault/v1"
)

// faultService serves the faults of a peer. Its callers need the same rights as callers of the Exec
// RPC, which can run the fault commands.
type faultService struct {
	faultv1.UnimplementedFaultServiceServer
	faults *network.Faults
}

func (s faultService) SetFault(_ context.Context, req *faultv1.SetFaultRequest) (*faultv1.SetFaultResponse, error) {
	var err error
	rule := ruleFromProto(req.GetRule())
	if req.GetRule() == nil {
		rule, err = network.ParseFault(req.GetText())
	}
	if rule.Kind.NeedsSimulation() {
		err = fmt.Errorf(`a peer cannot inject a %s fault; use "lab %[1]s" in a suite on simulated machines`, rule.Kind)
	}
	if err == nil {
		rule, err = s.faults.Set(rule)
	}
	if err != nil {
		return nil, faultStatus(err)
	}
	return &faultv1.SetFaultResponse{Rule: ruleToProto(rule), Text: rule.String()}, nil
}

func (s faultService) ListFaults(context.Context, *faultv1.ListFaultsRequest) (*faultv1.ListFaultsResponse, error) {
	hits := func(h network.FaultHits) *faultv1.Hits {
		return &faultv1.Hits{From: h.From, To: h.To, Hits: h.Hits, Lost: h.Lost}
	}
	return &faultv1.ListFaultsResponse{Faults: phrase.Each(s.faults.List(), func(f network.FaultStatus) *faultv1.Fault {
		return &faultv1.Fault{Rule: ruleToProto(f.Rule), Text: f.Rule.String(), LeftNs: int64(f.Left), Hits: phrase.Each(f.Links, hits)}
	})}, nil
}

func (s faultService) HealFaults(_ context.Context, req *faultv1.HealFaultsRequest) (*faultv1.HealFaultsResponse, error) {
	var changed int
	var err error
	switch which := req.GetWhich().(type) {
	case *faultv1.HealFaultsRequest_Id:
		changed, err = 1, s.faults.Heal(which.Id)
	case *faultv1.HealFaultsRequest_Link:
		changed, err = s.faults.HealLink(which.Link.GetA(), which.Link.GetB())
	default:
		changed = s.faults.HealAll()
	}
	if err != nil {
		return nil, faultStatus(err)
	}
	return &faultv1.HealFaultsResponse{Changed: uint32(changed)}, nil
}

// faultStatus converts an error to a gRPC status.
func faultStatus(err error) error {
	code := codes.InvalidArgument
	switch {
	case errors.Is(err, network.ErrNoFault):
		code = codes.NotFound
	case errors.Is(err, network.ErrTooManyFaults):
		code = codes.ResourceExhausted
	case errors.Is(err, network.ErrFaultsClosed):
		code = codes.Unavailable
	}
	return status.Error(code, err.Error())
}

// enumWord returns network's name for an enum value, such as loss for KIND_LOSS.
func enumWord(name fmt.Stringer) string {
	_, word, _ := strings.Cut(name.String(), "_")
	return strings.ToLower(word)
}

// ruleFromProto converts a rule. Faults.Set rejects a kind or a channel that does not exist.
func ruleFromProto(in *faultv1.Rule) network.Fault {
	return network.Fault{
		ID: in.GetId(), Kind: network.FaultKind(enumWord(in.GetKind())), Delay: time.Duration(in.GetDelayNs()), Jitter: time.Duration(in.GetJitterNs()),
		Percent: in.GetPercent(), BytesPerSecond: in.GetBytesPerSecond(), OneWay: in.GetOneWay(), For: time.Duration(in.GetForNs()),
		Groups:   phrase.Each(in.GetGroups(), (*faultv1.Group).GetNames),
		Except:   phrase.Each(in.GetExcept(), func(e *faultv1.Link) [2]string { return [2]string{e.GetA(), e.GetB()} }),
		Channels: phrase.Each(in.GetChannels(), func(c faultv1.Channel) network.Channel { return network.Channel(enumWord(c)) }),
	}
}

func ruleToProto(r network.Fault) *faultv1.Rule {
	return &faultv1.Rule{
		Id: r.ID, Kind: faultv1.Kind(faultv1.Kind_value["KIND_"+strings.ToUpper(string(r.Kind))]), DelayNs: int64(r.Delay), JitterNs: int64(r.Jitter),
		Percent: r.Percent, BytesPerSecond: r.BytesPerSecond, OneWay: r.OneWay, ForNs: int64(r.For),
		Groups: phrase.Each(r.Groups, func(names []string) *faultv1.Group { return &faultv1.Group{Names: names} }),
		Except: phrase.Each(r.Except, func(e [2]string) *faultv1.Link { return &faultv1.Link{A: e[0], B: e[1]} }),
		Channels: phrase.Each(r.Channels, func(c network.Channel) faultv1.Channel {
			return faultv1.Channel(faultv1.Channel_value["CHANNEL_"+strings.ToUpper(string(c))])
		}),
	}
}
