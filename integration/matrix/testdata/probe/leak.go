package probe

import (
	"bytes"
	"fmt"
	"net"
)

var leaked []any

// leak takes 200 sockets, 32 MB or 1,000 goroutines, and keeps them.
func leak(what string) error {
	switch what {
	case "sockets":
		for range 200 {
			s, err := net.ListenPacket("udp4", "127.0.0.1:0")
			if err != nil {
				return err
			}
			leaked = append(leaked, s)
		}
	case "memory":
		leaked = append(leaked, bytes.Repeat([]byte{1}, 32e6))
	case "goroutines":
		for range 1000 {
			go func() { select {} }()
		}
	default:
		return fmt.Errorf("cannot leak %q", what)
	}
	return nil
}
