package agent

import "peerlab.example/peerlab/internal/network"

// MachineEnv is the environment variable in which the coordinator of a test passes a Machine, as
// JSON, to a user's service that embeds a peer. Its name does not begin with PEERLAB_, because such
// variables are settings of "peerlab peer".
const MachineEnv = "LAB_MACHINE"

// TrustEnv is an environment variable that lets the coordinator run code on the peer. It is set to
// 1 for a peer that the coordinator has started on the same computer, or in a simulation. It is not
// a flag, because older peers would reject an unknown flag.
const TrustEnv = "LAB_TRUST_COORDINATOR"

// Machine has the settings that an embedded peer needs on the machine that a test run gives it. The
// fields are empty if the run does not set them. All but Links mean the same as in peer.Config.
type Machine struct {
	Listen, Gossip, Data, Profile               string
	TokenFile, TLSCert, TLSKey, TLSCA, TLSCAKey string
	Insecure                                    bool
	// Links are the latencies and bandwidth limits for the peer's sockets. They are passed here
	// because the peer joins its group before it connects to the coordinator.
	Links network.Links `json:",omitzero"`
}
