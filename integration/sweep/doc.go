// Package sweep tests that a PASS is earned, whatever else a suite does. The law is that only a
// severe, active fault excuses a peer, and that an excuse never stands in for evidence.
//
// Each cell of the sweep is a strict suite for the store in testdata. It has one check, one defect
// that the check must find, and one harmless addition, such as a mild fault. No defect may pass a
// run or a search, and the store without a defect must pass.
//
// A new kind of fault needs a row in the table faults, and a new workload needs one in checks.
// With -short, only a sample runs. Cells are named CHECK/DEFECT/ADDITION, and a flag selects them:
//
//	go test -C integration ./sweep -cells '^set/hang-b/lab latency'
package sweep
