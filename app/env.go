package app

// Getenv returns a variable of a peer's environment, or "" if it is not set. A suite sets one with
// the line "env NAME = VALUE", for example to choose a variant of the application.
//
// Where a peer is a process, Getenv is os.Getenv. With --fast and in go test, all peers share one
// process, so only Getenv sees the variables of the suite. There, a run fails if no peer has read
// one of them. Read them in Start.
//
// Every Peer that peerlab passes to Start works. A Peer of your own, such as a fake, needs the method
// Getenv(name string) string, or the call panics.
func Getenv(p Peer, name string) string {
	return p.(interface{ Getenv(name string) string }).Getenv(name)
}
