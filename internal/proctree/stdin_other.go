//go:build !unix

package proctree

// Drained does nothing, because this system does not tell how much is unread.
func (Stdin) Drained() {}
