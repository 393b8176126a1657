// Package expect has the expectations of a suite. In "expect alice roster size = 2", the predicate is
// "roster size = 2", and its [Word] is "roster". Each predicate has a file: how suites write it, when
// it is true at a peer, what people see of it, and why it failed.
//
// A record.Peer collects the events of one peer as they arrive. After each event, a Watch knows
// whether an expectation is met. Explain uses the events of the whole run to say why it is not:
//
//	carol was not a recipient: alice had considered carol lost since 2.93 s; a partition separated them since 1.95 s
//
// The same run always gets the same explanation. If the events show no cause, there is none. The
// package starts no goroutines. Of its types that change, only [Mentions] is safe for concurrent use.
//
// To add a predicate, copy roster.go, then:
//
//  1. Define a [Word] with its name, parser and rows for the manual. List it in [Words].
//  2. Implement verdict (is it true at a peer?) and seen (what the peer has).
//  3. Implement the methods matters (may this event explain a failure?) and explain (why has it
//     failed?). If events neither affect nor explain the predicate, embed eventIndependent instead.
package expect
