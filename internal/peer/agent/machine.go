package agent

import "peerlab.example/peerlab/internal/network"

// MachineEnv is the variable in which the coordinator gives a Machine to a service, as JSON. Its name
// does not begin with PEERLAB_, because those are settings of "peerlab peer".
const MachineEnv = "LAB_MACHINE"

// TrustEnv is set to 1 for a peer that its coordinator has started on the same computer, or in a
// simulation. That coordinator may run code there. It is no flag, because older peers would reject one.
const TrustEnv = "LAB_TRUST_COORDINATOR"

// Machine has the settings that a service's peer needs on its machine of a run. The fields are empty
// if the run does not set them. All but Links are those of peer.Config.
type Machine struct {
	Listen, Gossip, Data, Profile               string
	TokenFile, TLSCert, TLSKey, TLSCA, TLSCAKey string
	Insecure                                    bool
	// Links are for the peer's own sockets. It needs them before it attaches, because it joins first.
	Links network.Links `json:",omitzero"`
}
