package proctree

import "os"

// Stdin is the end of a pipe that leads to the standard input of a program.
type Stdin struct{ *os.File }
