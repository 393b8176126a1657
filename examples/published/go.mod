module peerlab.example/published

go 1.26.0
