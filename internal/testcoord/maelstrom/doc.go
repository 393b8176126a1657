// Package maelstrom connects programs that speak the protocol of Maelstrom: they read requests as
// lines of JSON from standard input, and write their answers to standard output. The programs can be
// written in any language.
//
//	w := maelstrom.New(maelstrom.Config{Nodes: []string{"n0", "n1"}})
//	n0 := w.Connect("n0", stdin) // and copy the program's standard output to n0
//	answer, err := w.Client().Call(ctx, "n0", maelstrom.Body{"type": "echo", "echo": "hello"})
//
// A Wire carries all messages, so it can delay, drop and repeat them. Package workload sends requests
// and checks the answers.
package maelstrom
