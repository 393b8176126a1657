package etcd_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
)

func TestParse(t *testing.T) {
	t.Parallel()
	for spec, want := range map[string]etcd.Config{
		"etcd://127.0.0.1:2379": {Endpoints: []string{"127.0.0.1:2379"}},
		"etcd://a:1,b:2,[::1]:3/labs/mine/": {
			Endpoints: []string{"a:1", "b:2", "[::1]:3"},
			Prefix:    "labs/mine",
		},
		"etcd://peer%40lab:p%3A%2F%25@a:1/": {Endpoints: []string{"a:1"}, Username: "peer@lab", Password: "p:/%"},
	} {
		got, err := etcd.Parse(spec)
		if err != nil {
			t.Errorf("%s: %v", spec, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", spec, diff)
		}
	}
}

func TestParseErrors(t *testing.T) {
	t.Parallel()
	const form, endpoint = "must be etcd://[user:password@]host:port", "must be host:port, as in 127.0.0.1:2379"
	tests := []struct{ spec, want string }{
		{"", form},
		{"http://127.0.0.1:2379", form},
		{"etcd://", form},
		{"etcd://127.0.0.1", `endpoint "127.0.0.1" ` + endpoint},
		{"etcd://a:1,", `endpoint "" ` + endpoint},
		{"etcd://:2379", endpoint},
		{"etcd://a:0", endpoint},
		{"etcd://a:65536", endpoint},
		{"etcd://a:http", endpoint},
		{"etcd://a b:1", form},
		{"etcd://a:1?x=y", form},
		{"etcd://a:1/x?y=z", form},
		{"etcd://a:1/x/groups", `prefix "x/groups" must not have an element "groups"`},
		{"etcd://secret@a:1", form},
		{"etcd://:secret@a:1", form},
		{"etcd://u:secret%zz@a:1", "write %25 for %"},
		{"etcd://u:secret@a:1,b", `endpoint "b" ` + endpoint},
		{"etcd://u:secret@", form},
		{"etcd://u:secret/x@a:1", "%2F for /"},
	}
	for _, tt := range tests {
		_, err := etcd.Parse(tt.spec)
		if err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got error %v, want one with %q and without the password", tt.spec, err, tt.want)
		}
	}
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
