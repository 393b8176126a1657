package supervised

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/suite"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// prepare sends each machine's supervisor the addresses of all peers, the settings of its container
// image, and the files of the suite. It fails if a supervisor is too old for what the suite needs.
func (all *machines) prepare(ctx context.Context) error {
	shared := all.sharedPeersRequest()
	return all.each(func(m *machine) (err error) {
		request := proto.CloneOf(shared)
		request.Image, request.ExtraHosts = m.image(), all.job.Suite.Program.Of(m.name).HostAddresses()
		if m.prepared, err = m.client.SetPeers(ctx, request); err != nil {
			return callError(err)
		}
		if request.GetImage() != nil && !m.prepared.GetRunsImage() {
			return errors.New(`its supervisor is an older peerlab, which does not support "image"; upgrade it`)
		}
		for _, name := range phrase.Only(request.GetImage().GetLocalNames(), m.prepared.GetHiddenNames()) {
			all.job.Book.Write(record.Change{Warning: suite.HiddenFile(m.name, name)})
		}
		if request.GetLinks() != "" && !m.prepared.GetHasLinks() {
			return errors.New(`its supervisor is an older peerlab, which does not support "link"; upgrade it`)
		}
		if err := all.checkMeter(ctx, m.name); err != nil { // whether it can count traffic
			return err
		}
		// The suite kills peers silently, which needs Unplug. Try it now, so that the run fails
		// before its first step.
		if all.job.Suite.Silences {
			if err := cmp.Or(m.Unplug(), m.PlugIn()); err != nil {
				return err
			}
		}
		m.noteMissingCopies() // warns if it cannot receive the files for the peer's directory
		return all.files.send(ctx, m)
	})
}

// makeLinks lets the kernels of the prepared machines enforce the fixed latencies and bandwidths of
// the suite's "link" lines.
func (all *machines) makeLinks(ctx context.Context) error {
	links := all.job.Suite.Links
	if !all.kernelFaults || links.Empty() {
		return nil
	}
	for _, kind := range links.Kinds() {
		if err := all.lacks(kind); err != nil {
			return fmt.Errorf("configure link %s: %w", kind, err)
		}
	}
	if err := all.Set(ctx, nil); err != nil { // setting no faults installs only the links
		return fmt.Errorf("links: %w", err)
	}
	return nil
}

// sharedPeersRequest returns the part of the request that is the same for all machines.
func (all *machines) sharedPeersRequest() *supervisorv1.SetPeersRequest {
	r := &supervisorv1.SetPeersRequest{
		Peers: map[string]string{}, OtherHosts: map[string]string{}, Hostnames: map[string]string{},
		Kernel: all.kernelFaults, WillWipe: all.job.Suite.Renews, // a step may restart a peer "as new"
	}
	if all.job.Suite.Program.UsesBootstrap() {
		r.Bootstrap = all.bootstrap
	}
	if links := all.job.Suite.Links; all.kernelFaults && !links.Empty() {
		text, _ := json.Marshal(links) // cannot fail
		r.Links = string(text)
	}
	var ambiguous []string // some networks give all pods the same link-local address, which reaches no other pod
	for name, m := range all.byName {
		r.Peers[name] = m.hello.GetHost()
		if hostname := m.hello.GetHostname(); hostname != "" && hostname != name {
			r.Hostnames[hostname] = name
		}
		for _, alias := range all.job.Suite.Program.Of(name).Aliases {
			r.Hostnames[alias] = name
		}
		for _, host := range m.hello.GetOtherHosts() {
			if _, taken := r.OtherHosts[host]; taken {
				ambiguous = append(ambiguous, host)
			}
			r.OtherHosts[host] = name
		}
	}
	for _, host := range ambiguous {
		delete(r.OtherHosts, host)
	}
	return r
}

// image returns the settings for a peer that runs an image of the suite, or nil.
func (m *machine) image() *supervisorv1.Image {
	program := m.all.job.Suite.Program.Of(m.name)
	image, ok := m.all.images[program.Image]
	if !ok {
		return nil
	}
	var mounts, volumes []string
	for i, mount := range program.Mounts {
		if !mount.IsVolume && (mount.Share == nil || m.owns(mount.Share.Volume)) {
			mounts = append(mounts, mount.OwnerPath(i))
		}
		if !slices.Contains(mounts, mount.Target) {
			volumes = append(volumes, mount.Target)
		}
	}
	return &supervisorv1.Image{
		User: cmp.Or(program.User, image.User), UserFile: image.UserFile, Home: image.Home,
		StopSignal: cmp.Or(program.StopSignal, image.StopSignal),
		Mounts:     mounts, Volumes: volumes, LocalNames: m.all.job.Suite.LocalNames(m.name),
	}
}

// owns reports whether the peer's user must get the files of a shared volume.
func (m *machine) owns(volume int) bool {
	of := m.all.job.Suite
	userOf := func(peer string) string {
		own := of.Program.Of(peer)
		name, _, _ := strings.Cut(cmp.Or(own.User, m.all.images[own.Image].User, "0"), ":")
		return name
	}
	isRoot := func(peer string) bool { return userOf(peer) == "0" || userOf(peer) == "root" }
	owner := of.Program.OwnerOf(volume, of.Peers, isRoot)
	return owner != "" && userOf(owner) == userOf(m.name)
}

// lacks returns an error for a kind of fault that the kernel of a machine cannot make. It wraps
// os.ErrPermission if the supervisor lacks the rights.
func (all *machines) lacks(kind network.FaultKind) error {
	for _, name := range all.job.Suite.Peers {
		answer := all.byName[name].prepared
		why := answer.GetLacks()[string(kind)]
		if suite.AbilityFor(kind) == suite.CanDelay {
			why = cmp.Or(why, answer.GetCannotDelay()) // older supervisors set only this field
		}
		if all.kernelFaults && (kind == network.Unreachable || kind == network.Reset) && !answer.GetHasSocketErrors() {
			why = "the supervisor of " + name + " is an older peerlab, which does not support this fault; upgrade it"
		}
		// The reason has arrived as text. If it ends like os.ErrPermission, wrap that error again.
		if denied, ok := strings.CutSuffix(phrase.Clean(why), os.ErrPermission.Error()); ok {
			return fmt.Errorf("%s%w", denied, os.ErrPermission)
		}
		if why != "" {
			return errors.New(phrase.Clean(why))
		}
	}
	return nil
}
