// Package interp runs a parsed suite on a crew of peers.
//
//	c := interp.New(s, interp.RunOptions{Options: crew.Options{Program: program, Machine: machine, Book: book}})
//	testcoordv1.RegisterCoordinatorServiceServer(server, c) // the peers attach here
//	err = c.Run(ctx)
//
// A step has the same file name here as in package suite. action.go lists all steps.
package interp
