// Command chord is a lab for the ring of Chord, without keys and fingers. It has the protocol as
// published, and as Pamela Zave corrected it. A suite chooses with "env VARIANT = original", and
// names its peers p1, p2 and so on.
package main

import (
	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(newChord) }

func newChord() app.App { return &chord{} }
