// Package peer runs one peer. It connects membership, the bootstrap service, the applications and
// the gRPC server, and offers commands for them.
//
// A Peer serves gRPC from Start to Close. In between, it joins its group in these steps:
//
//	configure  chooses the gossip profile
//	create     opens the gossip port
//	bootstrap  gets the roster, which may then list this peer
//	start      starts membership
//	join       joins the members in the roster
//	app start  announces an application, and starts it
//
// Each step is a command. Init does all remaining steps, and Leave undoes them.
//
// With the profile none, a peer has no membership. It only gets the roster, and starts its applications.
package peer
