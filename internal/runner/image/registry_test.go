//go:build linux

package image

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// startRegistry starts a registry on loopback for the user "alice" with the password "secret".
func startRegistry(t *testing.T) (addr string, stop func()) {
	need.Programs(t, "docker-registry")
	users := testfile.Temp(t, "users", "alice:$2b$04$D07zOrehpC9/7wPxZaazIORy0UirigQ.kuMcNXsV1es0OdbcSGII2\n")
	cmd := exec.Command("docker-registry", "serve", testfile.Temp(t, "config.yml", jsonOf(object{
		"version": "0.1", "http": object{"addr": "127.0.0.1:0"}, "storage": object{"inmemory": object{}},
		"auth": object{"htpasswd": object{"realm": "test", "path": users}},
	})))
	output, err := cmd.StderrPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	lines, address := bufio.NewScanner(output), regexp.MustCompile(`127\.0\.0\.1:[1-9]\d*`)
	for addr == "" && lines.Scan() {
		t.Log(lines.Text())
		addr = address.FindString(lines.Text())
	}
	var running sync.WaitGroup
	running.Go(func() {
		_, _ = io.Copy(io.Discard, output) // a full pipe would block the registry
		_ = cmd.Wait()
	})
	stop = func() {
		_ = cmd.Process.Kill()
		running.Wait()
	}
	t.Cleanup(stop)
	if addr == "" {
		t.Fatal("the registry has not started")
	}
	return addr, stop
}

// push uploads an archive, and returns its name with a digest.
func push(t *testing.T, to Ref, content string) Ref {
	t.Helper()
	tag, tagErr := name.NewTag(to.Name)
	image, err := tarball.ImageFromPath(fileRef(t, content).File, nil)
	if err := errors.Join(tagErr, err); err != nil {
		t.Fatal(err)
	}
	digest, err := image.Digest()
	login := remote.WithAuth(&authn.Basic{Username: "alice", Password: "secret"})
	if err := errors.Join(err, remote.Write(tag, image, login)); err != nil {
		t.Fatal(err)
	}
	return Ref{Name: pinned(tag, digest)}
}

func TestPull(t *testing.T) {
	addr, stop := startRegistry(t)
	login := func(password string) {
		dir := t.TempDir()
		t.Setenv("DOCKER_CONFIG", dir)
		testfile.Write(t, dir+"/config.json", jsonOf(object{"auths": object{addr: object{"username": "alice", "password": password}}}))
	}
	c, tag := newCache(t), Ref{Name: addr + "/app:1"}
	pull := func(ref Ref, files, note string) {
		t.Helper()
		c, said := c, ""
		c.Say = func(format string, args ...any) {
			if !strings.HasPrefix(format, "still") {
				said += fmt.Sprintf(format, args...)
			}
		}
		u := load(t, c, ref)
		wantFiles(t, u, files)
		if digest := digestOf([]byte(configOf("amd64", tarOf(files)))); u.ID != digest || !regexp.MustCompile(note).MatchString(said) {
			t.Errorf("got %s and the notes %q, want %s and %q", u.ID, said, digest, note)
		}
	}
	first := push(t, tag, savedOf(tarOf("a=1")))
	login("wrong")
	wantError(t, c, tag, "docker login "+addr)
	login("secret")
	wantError(t, c, Ref{Name: addr + "/app:2"}, "no such image")
	wantError(t, c, push(t, Ref{Name: addr + "/arm:1"}, savedAs(configOf("arm64"))), "it is for linux/arm64")
	pull(tag, "a=1", "^pulling")
	pull(tag, "a=1", "^$")
	push(t, tag, savedOf(tarOf("a=2")))
	pull(tag, "a=2", "^pulling")
	stop()
	pull(tag, "a=2", "^using the cached image")
	pull(first, "a=1", "^$")
	wantError(t, newCache(t), tag, "cannot pull from "+addr)
}

func TestCachedImageRunsIfAMovedTagCannotBePulled(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	for _, refused := range []string{"/manifests/", "/blobs/"} {
		var refuses atomic.Bool
		images := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if refuses.Load() && r.Method == http.MethodGet && strings.Contains(r.URL.Path, refused) {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			images.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		c, tag := newCache(t), Ref{Name: server.Listener.Addr().String() + "/app:1"}
		var warnings atomic.Int32
		c.Say = func(format string, _ ...any) {
			if strings.HasPrefix(format, "using the cached image") {
				warnings.Add(1)
			}
		}
		push(t, tag, savedOf(tarOf("a=1")))
		Release(load(t, c, tag))
		push(t, tag, savedOf(tarOf("a=2")))
		refuses.Store(true)
		wantFiles(t, load(t, c, tag), "a=1")
		refuses.Store(false)
		wantFiles(t, load(t, c, tag), "a=2")
		if got := warnings.Load(); got != 1 {
			t.Errorf("%s: got %d warnings, want 1", refused, got)
		}
	}
}

// silentRegistry returns the address of a server that must get no request.
func silentRegistry(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("got a request for %s", r.URL) }))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestInspectNeitherPullsNorUnpacks(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	for _, ref := range []Ref{{Name: silentRegistry(t) + "/app:1"}, fileRef(t, savedOf())} {
		if _, err := c.Inspect(t.Context(), ref); err != nil || len(c.entries()) > 0 {
			t.Errorf("%s: got error %v and the entries %q", ref.Name, err, c.entries())
		}
	}
}

func TestWrongNames(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"a.tar": "write ./a.tar", "App:1": "invalid name"} {
		if err := checkName(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestPlainHTTPOnlyOnLoopback(t *testing.T) {
	t.Parallel()
	noNetwork := http.NewFileTransport(http.Dir(t.TempDir()))
	for url, want := range map[string]bool{"http://localhost/a": true, "https://registry.example/a": true, "http://registry.example/a": false} {
		r := httptest.NewRequest(http.MethodGet, url, nil)
		answer, err := requireTLS{noNetwork, r.URL.Host}.RoundTrip(r)
		if err == nil {
			_ = answer.Body.Close()
		}
		if (err == nil) != want {
			t.Errorf("%s: got error %v, want it allowed: %t", url, err, want)
		}
	}
}
