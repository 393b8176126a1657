module peerlab.example/driver

go 1.26.0
