//go:build !unix

package proctree

import "os"

// unread returns 0, because this system does not tell how much is in a pipe.
func unread(*os.File) int { return 0 }
