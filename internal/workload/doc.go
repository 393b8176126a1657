// Package workload sends generated requests to peers, and judges their answers.
//
// Run sends messages to nodes. Its workloads and verdicts are those of Maelstrom. RunCommands sends
// commands to peers of any kind, in the workloads Register and Set:
//
//	s, _ := workload.New(workload.Register)
//	result, err := workload.RunCommands(ctx, lab, workload.Job{
//		Settings: *s, Peers: []string{"alice", "bob"},
//		Commands: workload.Commands{"read": "kv get k$KEY", "write": "kv set k$KEY $VALUE"},
//	})
//
// Both keep a history, which sets the pace of the requests and feeds the same checkers.
package workload
