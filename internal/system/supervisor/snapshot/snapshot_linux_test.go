package snapshot

import (
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// shell runs a script in a directory, and returns its output.
func shell(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

// takeOf returns the snapshot of a new directory with some files. Its directory "mount" belongs to the user,
// except for "mount/own".
func takeOf(t *testing.T, budget int64) (s *Snapshot, root string) {
	t.Helper()
	s, root = &Snapshot{copies: filepath.Join(t.TempDir(), "copies")}, t.TempDir()
	s.included = map[string]bool{root: true, root + "/mount": false, root + "/mount/own": true}
	shell(t, root, "mkdir -p data/empty mount/own; echo 1 >data/small; echo 0123456789 >large; ln -s large link; chmod 700 data")
	if err := s.take(budget); err != nil {
		t.Fatal(err)
	}
	return s, root
}

func TestRestore(t *testing.T) {
	t.Parallel()
	const list = `find . -printf '%p %M %l\n' | sort; cat data/small large`
	s, root := takeOf(t, 100)
	want := shell(t, root, list)
	for _, change := range []string{
		"echo 2 >data/small; echo new >data/empty/new; mkdir -p a/b", "rm -r data large link", "chmod 777 data large",
		"rm -r data; echo >data; rm large; mkdir large; ln -sf data link", "mv large data/small", "mv data other; ln -s other data",
		"echo >mount/own/new",
	} {
		shell(t, root, change)
		if err := s.Restore(); err != nil {
			t.Fatalf("%s: %v", change, err)
		}
		if d := cmp.Diff(want, shell(t, root, list)); d != "" {
			t.Errorf("%s (-want +got):\n%s", change, d)
		}
	}
}

func TestFilesOfTheUserStay(t *testing.T) {
	t.Parallel()
	s, root := takeOf(t, 100)
	shell(t, root, "echo mine >mount/file; ln -s mount door")
	if err := s.Restore(); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "test -e mount/file; test ! -e door")
}

func TestMovedMountStays(t *testing.T) {
	t.Parallel()
	s, root := takeOf(t, 100)
	if err := s.restore(map[string]bool{"/elsewhere": false, root + "/mount/inner": false}); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "mkdir -p old/mount; echo mine >old/mount/file")
	err := s.restore(map[string]bool{root + "/old/mount": false})
	if err == nil || !strings.Contains(err.Error(), "/old/mount") {
		t.Errorf("got error %v, want one about the mount", err)
	}
	shell(t, root, "test -e old/mount/file")
}

func TestWatchedMount(t *testing.T) {
	t.Parallel()
	s, root := takeOf(t, 100)
	shell(t, root, "echo first >mount/file")
	if err := s.watch([]string{root + "/mount"}); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "echo >data/new; echo >mount/own/new")
	if err := s.Restore(); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "echo row >mount/new")
	if err := s.Restore(); err == nil || !strings.Contains(err.Error(), root+"/mount:") {
		t.Errorf("got error %v, want one about the mount", err)
	}
	shell(t, root, "test -e mount/file; test -e mount/new")
}

func TestRemoveAroundAMount(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	shell(t, root, "mkdir -p a/mount b; touch a/mount/file a/file b/file")
	if err := removeAround(root, map[string]bool{root + "/a/mount": false}); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "test -e a/mount/file; test ! -e a/file; test ! -e b")
}

func TestChangeWithoutACopy(t *testing.T) {
	t.Parallel()
	s, root := takeOf(t, 5)
	shell(t, root, "echo >>data/small")
	if err := s.Restore(); err != nil {
		t.Fatal(err)
	}
	shell(t, root, "echo >>large")
	if err := s.Restore(); err == nil || !strings.Contains(err.Error(), "no backup") {
		t.Errorf("got error %v, want one about the missing copy", err)
	}
}

func TestParseMounts(t *testing.T) {
	t.Parallel()
	id := strings.Repeat("0f", 32)
	mounts := `1 0 0:1 / / rw
		2 1 0:2 / /proc rw
		3 1 8:1 /var/lib/docker/volumes/` + id + `/_data /my\040data rw
		4 1 8:1 /var/lib/docker/volumes/named/_data /named rw
		5 1 8:1 /disks/` + id + ` /disk rw
		6 1 8:1 /var/lib/containerd/containers/` + id + `/volumes/` + id + ` /volume rw
		7 1 8:1 /pods/1/volumes/kubernetes.io~empty-dir/tmp /tmp rw
		8 1 8:1 /pods/1/volumes/kubernetes.io~empty-dir/sidecar /shared rw
		9 1 0:3 / /dev/shm rw - tmpfs shm rw,size=8000000k
		10 1 8:2 /` + id + `/_data /data-on-own-disk rw
		11 1 8:2 /` + id + `/volumes/` + id + ` /volume-on-own-disk rw
		12 1 8:2 /named/_data /named-on-own-disk rw
		`
	for name, test := range map[string]struct {
		hosts, hostname string
		own, unclear    []string
	}{
		"container": {
			hosts: "/containers/" + id + "/hosts", hostname: "/containers/" + id + "/hostname",
			own: []string{"/", "/data-on-own-disk", "/dev/shm", "/my data"},
		},
		"pod": { // it has the shared memory of its node
			hosts: "/pods/1/etc-hosts", hostname: "/sandboxes/" + id + "/hostname",
			own: []string{"/", "/tmp", "/volume", "/volume-on-own-disk"},
		},
		"pod in Docker": {
			hosts: "/pods/1/etc-hosts", hostname: "/containers/" + id + "/hostname",
			own: []string{"/", "/tmp", "/volume", "/volume-on-own-disk"}, unclear: []string{"/my data", "/data-on-own-disk"},
		},
	} {
		names := "13 1 8:1 " + test.hosts + " /etc/hosts rw\n14 1 8:1 " + test.hostname + " /etc/hostname rw"
		own, unclear := parseMounts(mounts + names)
		maps.DeleteFunc(own, func(_ string, is bool) bool { return !is })
		if got := slices.Sorted(maps.Keys(own)); !slices.Equal(got, test.own) || !slices.Equal(unclear, test.unclear) {
			t.Errorf("%s: got %q and unclear %q, want %q and %q", name, got, unclear, test.own, test.unclear)
		}
	}
}
