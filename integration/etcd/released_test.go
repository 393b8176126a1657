package etcd

import (
	"encoding/base64"
	"io/fs"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	"peerlab.example/peerlab/internal/testkit/released"
	etcdv1 "peerlab.example/peerlab/proto/peerlab/etcd/v1" //nolint:staticcheck // deprecated, but public
)

// TestReleasedKeys opens the keys that releases have written.
func TestReleasedKeys(t *testing.T) {
	t.Parallel()
	addr := startServer(t)
	c := dialEtcd(t, addr)
	for _, commit := range released.With("etcd.txt") {
		text, err := fs.ReadFile(released.Files(commit), "etcd.txt")
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			key, encoded, _ := strings.Cut(line, " ")
			value, err := base64.StdEncoding.DecodeString(encoded)
			if err == nil {
				_, err = c.Put(t.Context(), commit+"/"+key, string(value))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		revisions := map[string]uint64{"lab": 2}
		if commit == "4cb83130" { // its keys have another group, and the first revision of new groups
			revisions["demo"], revisions["new"] = 5, 1
		}
		s := open(t, etcd.Config{Endpoints: []string{addr}, Prefix: commit + "/lab"})
		for group, want := range revisions {
			if r, err := s.Load(t.Context(), group); err != nil || r.GetRevision() != want {
				t.Errorf("%s, group %s: got %v, %v; want revision %d", commit, group, r, err, want)
			}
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
