// Package membership knows the members of a group. It runs memberlist (SWIM with Lifeguard), and
// adds what memberlist lacks: it distinguishes members that left from members that were lost,
// reports suspicions, heals partitions, repairs missed gossip, replicates data, and rejects forged
// messages.
//
//	cfg := membership.DefaultConfig("127.0.0.1:7000")
//	cfg.Name = "alice"
//	n, err := membership.Listen(ctx, cfg, network.System(), log)
//	err = n.Start(ctx)
//	joined, err := n.Join(ctx, []string{"127.0.0.1:7946"})
//	err = n.SetMeta(ctx, []string{"chat"})
//	err = n.Set("notes", "colour", []byte("blue"))
//	err = n.Leave(ctx)           // without this, the others report alice as lost
//	err = n.Close()
//
// # The parts
//
// memberlist calls the delegate, and sends and receives through the transport. Both only put jobs
// into a queue. One goroutine does them in order. It changes the view, and calls OnEvent,
// OnBroadcast and OnData.
//
// # Trust
//
// memberlist believes everything. The sealer (seal.go) rejects packets and streams from outside the
// group, and the guard (guard.go) drops what no honest member sends. The ID of a member proves its
// addresses and its leave message (identity.go). A malicious member can still invent members, and
// write broadcasts and data in the name of others.
//
// # Repair
//
// Each answer to a probe has hashes of the members and the data that the answering node knows. If
// these hashes keep differing from the probing node's own, the probing node does a full sync
// (repair.go). Without these syncs, 3 of 20 mass joins of 50 members took longer than 10 s with the
// profile lan, and 20 of 20 with the profile local. With these syncs, 0 of 100 took that long
// (TestMassJoinTail).
//
// # Graceful leave
//
// A peer remembers the latest leave messages, and rejects all later gossip about their members
// (leave_cache.go). Full syncs carry leave messages to newcomers, and to members that still list a
// member that has left.
//
// # Data
//
// For each key, the last writer wins, by the stamp of a hybrid logical clock (clock.go). So members
// that have merged the same entries hold the same data, whatever the order. Entries are gossiped
// like broadcasts, and full syncs carry all entries and deletions, for newcomers and after a
// partition.
package membership
