package main

import (
	"errors"
	"net"
	"syscall"
)

func port(a net.Addr) string { _, p, _ := net.SplitHostPort(a.String()); return p }

func host(a net.Addr) string { h, _, _ := net.SplitHostPort(a.String()); return h }

// dial returns the two addresses of a new connection, or the error.
func dial(addr string) string {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		return last(err) + ","
	}
	defer c.Close()
	return join(host(c.LocalAddr()), host(c.RemoteAddr())+",")
}

// These probes are isolated because they listen on all addresses, or use ports that others may have.
func init() {
	probes["isolated_dial"] = isolated(func() (out string) {
		for _, at := range [][2]string{{"tcp", ":0"}, {"tcp4", ":0"}, {"tcp6", ":0"}, {"tcp", "127.0.0.1:0"}, {"tcp", "[::1]:0"}} {
			l := listen(at[0], at[1])
			out += "\n" + host(l.Addr()) + ":"
			for _, to := range []string{"", "0.0.0.0", "[::]", "127.0.0.1", "127.0.0.2", "[::1]"} {
				out += " " + dial(to+":"+port(l.Addr()))
			}
			l.Close()
		}
		return out
	})
	probes["isolated_used_port"] = isolated(func() (out string) {
		for _, network := range []string{"tcp", "udp"} {
			all := [][2]string{{"", ""}, {"4", ""}, {"6", ""}, {"", "127.0.0.1"}, {"", "127.0.0.2"}, {"", "[::1]"}}
			for _, first := range all {
				out += "\n"
				for _, second := range all {
					out += listenTwice(network+first[0], first[1]+":7000", network+second[0], second[1]+":7000") + ", "
				}
			}
		}
		return out
	})
	probes["isolated_other_address"] = isolated(func() string {
		return join(errOf(net.Listen("tcp", "192.0.2.1:0")), dial("[2001:db8::1]:1"), dial("224.0.0.1:1"))
	})
	probes["isolated_abstract"] = isolated(func() string {
		before := errOf(net.Dial("unix", "@a"))
		defer listen("unix", "@a").Close()
		return join(before, errOf(net.Dial("unix", "@a")), errOf(net.Dial("unix", "@b")), errOf(net.Listen("unix", "@a")))
	})
	probes["localhost"] = func() string {
		l := listen("tcp4", "localhost:0")
		defer l.Close()
		return errOf(net.Dial("tcp4", "localhost:"+port(l.Addr())))
	}
	probes["isolated_reuse_port"] = isolated(reusePort)
}

func listenTwice(network1, addr1, network2, addr2 string) string {
	open := func(network, addr string) (interface{ Close() error }, error) {
		if network[:3] == "udp" {
			return net.ListenPacket(network, addr)
		}
		return net.Listen(network, addr)
	}
	defer must(open(network1, addr1)).Close()
	second, err := open(network2, addr2)
	if errors.Is(err, syscall.EADDRINUSE) {
		return "used"
	}
	return last(must(second, err).Close())
}
