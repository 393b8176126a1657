package etcd_test

import (
	"net"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
)

// FuzzParse checks that the printed form of an accepted address names the same store, without the
// user and the password.
func FuzzParse(f *testing.F) {
	for _, spec := range []string{
		"", "file:x", "etcd://", "etcd://a:1", "etcd://a:1,b:2,[::1]:3/labs/mine/", "etcd://u%40:p%3A%2F@a:1//x", "etcd://u:p@a:1,b",
		"etcd://u:%zz@a:1", "etcd://a:65536/x/groups",
	} {
		f.Add(spec)
	}
	f.Fuzz(func(t *testing.T, spec string) {
		c, err := etcd.Parse(spec)
		if err != nil {
			return
		}
		for _, endpoint := range c.Endpoints {
			if host, _, err := net.SplitHostPort(endpoint); err != nil || host == "" {
				t.Errorf("endpoint %q is not host:port", endpoint)
			}
		}
		printed := c.String()
		if strings.Contains(printed, "@") || strings.ContainsFunc(printed, unicode.IsControl) {
			t.Errorf("%q has a user or a control character", printed)
		}
		got, err := etcd.Parse(printed)
		if err != nil {
			t.Fatalf("%q: %v", printed, err)
		}
		want := etcd.Config{Endpoints: c.Endpoints, Prefix: c.Prefix}
		if c.Prefix == "" {
			want.Prefix = "peerlab"
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q (-want +got):\n%s", printed, diff)
		}
	})
}
