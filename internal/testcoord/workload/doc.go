// Package workload sends generated requests to peers, and checks their answers.
//
// Run sends messages to nodes. Its workloads are those of Maelstrom. RunCommands sends commands to peers
// of any kind, in the workloads Register and Set:
//
//	s, _ := workload.New(workload.Register)
//	verdict, repeats, err := workload.RunCommands(ctx, lab, workload.Job{
//		Settings: *s, Peers: []string{"alice", "bob"},
//		Commands: workload.Commands{"read": "kv get k$KEY", "write": "kv set k$KEY $VALUE"},
//	})
//
// RunMix sends the commands of a block, in the workload Mix.
//
// All decide the outcome of each operation, and then write it to the record of the run. So the
// verdict and the report are based on the same operations.
package workload
