package kernel

// Alias returns the key in the peers of Set for a further address of a peer. No name has a slash.
func Alias(peer, address string) string { return peer + "/" + address }
