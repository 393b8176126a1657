package etcd

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	etcdv1 "peerlab.example/peerlab/proto/peerlab/etcd/v1" //nolint:staticcheck // deprecated, but public
)

// TestReleasedKeys opens the keys that a released version has written.
func TestReleasedKeys(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../internal/testkit/released/testdata/4cb83130/etcd.txt")
	if err != nil {
		t.Fatal(err)
	}
	addr := startServer(t)
	c := dialEtcd(t, addr)
	for line := range strings.Lines(string(text)) {
		key, encoded, _ := strings.Cut(line, " ")
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err == nil {
			_, err = c.Put(t.Context(), key, string(value))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	s := open(t, etcd.Config{Endpoints: []string{addr}, Prefix: "lab"})
	for group, want := range map[string]uint64{"demo": 5, "lab": 2, "new": 1} {
		if r, err := s.Load(t.Context(), group); err != nil || r.GetRevision() != want {
			t.Errorf("group %s: got %v, %v; want revision %d", group, r, err, want)
		}
	}
}

// TestDeprecatedMessages checks that a program can link peerlab's messages beside those of etcd.
// With a conflict between their names, this test binary would panic at the start.
func TestDeprecatedMessages(t *testing.T) {
	t.Parallel()
	wire, err := proto.Marshal(&etcdv1.PutRequest{Key: []byte("a")}) //nolint:staticcheck // as above
	if err != nil {
		t.Fatal(err)
	}
	var got etcdserverpb.PutRequest
	if err := proto.Unmarshal(wire, &got); err != nil || string(got.GetKey()) != "a" {
		t.Errorf("got %v, %v; want the key a", &got, err)
	}
}
