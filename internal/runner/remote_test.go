package runner

import (
	"net"
	"testing"
)

func TestReach(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		advertise, bound string
		coordinator      bool
		want             string
	}{
		{"", "127.0.0.1:7700", true, "127.0.0.1:7700"},
		{"", "[::1]:7", true, "[::1]:7"},
		{"lab.example", "[::]:7700", true, "lab.example:7700"},
		{"fd00::1", "0.0.0.0:1", false, "[fd00::1]:1"},
		{"lab.example:80", "0.0.0.0:7700", true, "lab.example:80"},
		{"lab.example:80", "0.0.0.0:7701", false, "lab.example:7701"},
	} {
		if got := (&Remote{Advertise: tt.advertise}).Reach(tt.bound, tt.coordinator); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
	// Without Advertise, Reach uses an address of this machine, if there is one.
	host, port, err := net.SplitHostPort((&Remote{}).Reach("[::]:7700", true))
	if ip := net.ParseIP(host); err != nil || port != "7700" || ip == nil || ip.IsLoopback() {
		t.Errorf("got host %q, port %q and error %v, want an address of this machine and port 7700", host, port, err)
	}
}
