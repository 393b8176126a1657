// Package suite parses suites: text files that describe a test run, with one step per line. It starts
// nothing; package interp runs them.
//
// Parse checks all lines before anything starts. Its error lists all mistakes with their places
// and, if possible, suggestions. The result is a tree of typed steps. If an argument uses variables
// that are only known during the run, it is a template that gets its value when the step runs.
//
// Each kind of step has a file with its type, its parser and its text for docs/reference/suites.md.
// To add one, copy churn.go here and in package interp, then:
//
//  1. Register the keyword and its rows in kinds, or in labKinds if it follows "lab".
//  2. Write its parser, and list its options in options.go.
//  3. Write the method that runs it, and call that in interp/action.go.
//  4. Set its traits, such as UsesPeers or HasBody.
//  5. If only some programs or runners support it, name an [Ability] in needs. Add a new ability to
//     [AllAbilities].
package suite
