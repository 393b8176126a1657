// Package suite parses suites: text files that describe a test run, with one step per line. It starts
// nothing; package interp runs them.
//
// Parse checks all lines before anything starts. Its error lists all mistakes with their places
// and, if possible, suggestions. The result is a tree of typed steps. If an argument uses variables
// that are only known during the run, it is a template that gets its value when the step runs.
//
// Each kind of step has a file with its type, its parser and its text for docs/reference/suites.md.
// See retry.go for an example.
package suite
