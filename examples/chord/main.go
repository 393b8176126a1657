// Command chord is a lab for the ring of Chord, without keys and fingers. It has the protocol as
// published, and as Pamela Zave corrected it. A suite chooses with "env VARIANT = original", and
// names its peers p1, p2 and so on.
package main

import (
	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(newChord) }

var newChord = app.New("chord", start,
	app.Func("chord pointers", "show the successors and the predecessor", func(c *chord) pointers { return c.node.pointers() }),
	app.Func("chord create FOUNDERS", "form the first ring, such as p1,p3,p5; run it at all founders at once", (*chord).create),
)
