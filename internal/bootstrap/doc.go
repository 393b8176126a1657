// Package bootstrap is the bootstrap service, which gives new peers a few live addresses to join
// through.
//
// # Vocabulary
//
// A group is one lab, and one service serves many groups. The roster of a group is a short list of
// peers, oldest first. Its revision grows with each change. Each entry has a lease, which its peer
// renews. A peer that crashed drops out when its lease ends. Then the oldest members outside the
// roster ask for the free slot. This is called a refill.
//
// # Parts
//
// The rules (Join, Leave, Renew, Reset, UpdateConfig, Expire) are pure functions from one roster to
// the next. A [Store] keeps rosters. It replaces a roster only if the old one is still at a given
// revision, so several services may share a store. [Service] is the gRPC server over a store, and
// [NewClient] returns a client with deadlines and retries.
//
// # Restarts
//
// A roster has at most one entry for an address, the newest, because only one peer can listen
// there. So a peer that crashed and starts again at its address replaces its old entry at once.
// After a restart at another address, the old entry stays until its lease ends. A roster may have
// two peers with the same name, since only the members can find out whether both are alive.
package bootstrap
