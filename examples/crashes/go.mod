module peerlab.example/crashes

go 1.26
