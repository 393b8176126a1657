package membership

// LiveFields returns the fields of a Tuning that can change while a peer runs.
func LiveFields() (names []string) {
	for _, f := range (&Tuning{}).Fields() {
		if f.live {
			names = append(names, f.Name)
		}
	}
	return names
}

// Tuning returns the current timings.
func (n *Peer) Tuning() Tuning { return *n.tuning.Load() }

// Retune changes the timings. Before Start, it changes all of them. Later it changes only
// LiveFields, and returns the names of the other fields that differ in t. These need a new Peer.
// After an error, nothing has changed.
func (n *Peer) Retune(t Tuning) (needsRestart []string, err error) {
	if err := t.Validate(); err != nil {
		return nil, err
	}
	n.lifecycleMu.Lock()
	defer n.lifecycleMu.Unlock()
	before, running := n.Tuning(), n.Memberlist() != nil
	if running {
		needsRestart = t.RestoreFixedFields(before)
	}
	n.tuning.Store(&t)
	if running && t != before {
		_ = n.Announce(0) // makes memberlist call NotifyAlive, which calls retune
	}
	return needsRestart, nil
}

// retune copies four settings into the configuration of the running memberlist. That is safe only
// under memberlist's node lock, which it holds whenever it reads them (v0.7.0, state.go:
// resetNodes, gossip and suspectNode). We cannot take that lock, but memberlist also holds it when
// it calls our NotifyAlive. So retune is called from there.
func (n *Peer) retune() {
	if n.Memberlist() == nil { // it is still starting, and reads GossipNodes without the lock
		return
	}
	c, t := n.memberlistConf, n.Tuning()
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = t.SuspicionMult, t.SuspicionMaxMult
	c.GossipNodes, c.GossipToTheDeadTime = t.GossipNodes, t.GossipToTheDead
}

// RestoreFixedFields resets the fields that a running node cannot change to their current values.
// It returns the names of those that differed.
func (t *Tuning) RestoreFixedFields(current Tuning) (fixed []string) {
	before := current.Fields()
	for i, f := range t.Fields() {
		if was := before[i].Value(); !f.live && f.Value() != was {
			fixed = append(fixed, f.Name)
			_ = f.set(was)
		}
	}
	return fixed
}
