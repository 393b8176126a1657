package sim

import (
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestEachPeersMountHasItsOwnChecksum(t *testing.T) {
	t.Parallel()
	spec := sim.Spec{Project: []sim.ProjectPath{
		{Name: "/conf", From: testfile.Write(t, t.TempDir()+"/conf", "old"), Peers: []string{"alice"}},
		{Name: "/conf", From: testfile.Write(t, t.TempDir()+"/conf", "new"), Peers: []string{"bob"}},
	}}
	old := fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte("old")))
	got := ChangedFiles([]sim.Spec{spec}, map[string]string{"alice:/conf": old, "bob:/conf": old})
	if want := []string{"bob:/conf"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
