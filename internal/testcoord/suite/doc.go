// Package suite reads and runs suites: text files that describe a test run, with one step per line.
//
//	s, err := suite.Parse("first.lab", src, suite.Options{Table: table})
//	c := suite.New(s, suite.RunOptions{Options: crew.Options{Program: program, Machine: machine, Book: book}})
//	testcoordv1.RegisterCoordinatorServiceServer(server, c) // the peers attach here
//	err = c.Run(ctx)
//
// Parse checks all lines before anything starts. Its error lists all mistakes with their places
// and, if possible, suggestions. The result is a tree of typed steps. If an argument uses variables
// that are only known during the run, it is a template that gets its value when the step runs.
//
// Each kind of step has a file with its type, its parser, its text for docs/suites.md and its
// action. See retry.go for an example.
package suite
