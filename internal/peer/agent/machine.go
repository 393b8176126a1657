package agent

// MachineEnv is the variable in which the coordinator gives a Machine to a service, as JSON. Its name
// does not begin with PEERLAB_, because those are settings of "peerlab peer".
const MachineEnv = "LAB_MACHINE"

// Machine has the settings that a service's peer needs on its machine of a run. The fields are those
// of peer.Config, and are empty if the run has no wish.
type Machine struct {
	Listen, Gossip, Data, Profile               string
	TokenFile, TLSCert, TLSKey, TLSCA, TLSCAKey string
	Insecure                                    bool
}
