package functions

import (
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/gateway"
	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/need"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

const labToken, operatorToken = "a token of sixteen bytes", "a token of the operators"

// useFirestore starts a Firestore for a test and its subtests.
func useFirestore(t *testing.T) {
	t.Helper()
	t.Setenv("FIRESTORE_EMULATOR_HOST", startFirestore(t))
}

// storeSetting returns the setting of a collection that no other test uses.
func storeSetting() string { return EnvStore + "=firestore://peerlab-test/" + newCollection() }

// serve starts the Cloud Function with environment variables KEY=VALUE, and returns its URL.
func serve(t *testing.T, env ...string) string {
	t.Helper()
	s := httptest.NewServer(&function{getenv: func(name string) string {
		for _, pair := range env {
			if value, ok := strings.CutPrefix(pair, name+"="); ok {
				return value
			}
		}
		return ""
	}})
	t.Cleanup(s.Close)
	return s.URL
}

// dial connects to the Cloud Function at url, as peers do.
func dial(t *testing.T, url, token string) *gateway.Conn {
	t.Helper()
	base, err := gateway.ParseURL(url)
	if err != nil {
		t.Fatal(err)
	}
	security, err := daemon.LoadSecurity(daemon.SecurityConfig{Token: token})
	if err != nil {
		t.Fatal(err)
	}
	client, err := daemon.HTTPClient(network.System(), security, base)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.CloseIdleConnections)
	return gateway.NewConn(base, client)
}

func TestTokens(t *testing.T) {
	useFirestore(t)
	url := serve(t, storeSetting(), EnvToken+"="+labToken, EnvOperatorToken+"="+operatorToken)
	for _, tt := range []struct {
		name, token string
		list, reset codes.Code
	}{
		{"no token", "", codes.Unauthenticated, codes.Unauthenticated},
		{"wrong token", "another token of that length", codes.Unauthenticated, codes.Unauthenticated},
		{"member", labToken, codes.OK, codes.PermissionDenied},
		{"operator", operatorToken, codes.OK, codes.OK},
	} {
		t.Run(tt.name, func(t *testing.T) {
			client := bootstrapv1.NewBootstrapServiceClient(dial(t, url, tt.token))
			if _, err := client.List(t.Context(), &bootstrapv1.ListRequest{}); status.Code(err) != tt.list {
				t.Errorf("list: %v, want %v", err, tt.list)
			}
			if _, err := client.Reset(t.Context(), &bootstrapv1.ResetRequest{}); status.Code(err) != tt.reset {
				t.Errorf("reset: %v, want %v", err, tt.reset)
			}
		})
	}
}

// Google starts several instances under load. No instance may lose the changes of another.
// TestNameInPath calls the function on a platform that leaves the function's name in the path.
func TestNameInPath(t *testing.T) {
	useFirestore(t)
	url := serve(t, storeSetting())
	for _, path := range []string{"", "/peerlab-bootstrap"} {
		client := bootstrapv1.NewBootstrapServiceClient(dial(t, url+path, ""))
		if _, err := client.List(t.Context(), &bootstrapv1.ListRequest{}); err != nil {
			t.Errorf("path %q: %v", path, err)
		}
	}
}

func TestInstancesShareRosters(t *testing.T) {
	useFirestore(t)
	store := storeSetting()
	var clients []bootstrapv1.BootstrapServiceClient
	for range 3 {
		clients = append(clients, bootstrap.NewClient(dial(t, serve(t, store), ""), time.Minute))
	}
	_, err := clients[0].UpdateConfig(t.Context(), &bootstrapv1.UpdateConfigRequest{Config: &bootstrapv1.Config{MaxPeers: 100}})
	if err != nil {
		t.Fatal(err)
	}
	const each = 10
	var joined sync.WaitGroup
	for i, c := range clients {
		joined.Go(func() {
			for j := range each {
				if _, err := c.Join(t.Context(), &bootstrapv1.JoinRequest{Peer: storetest.Peer(each*i + j)}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	joined.Wait()
	for _, c := range clients {
		r, err := c.List(t.Context(), &bootstrapv1.ListRequest{})
		if got := r.GetRoster(); err != nil || got.GetCount() != 3*each || got.GetRevision() != 3*each+1 {
			t.Errorf("%d peers at revision %d, %v; want %d at %d", got.GetCount(), got.GetRevision(), err, 3*each, 3*each+1)
		}
	}
}

// A deployed function with an invalid setting returns errors that name the setting.
func TestWrongSettings(t *testing.T) {
	t.Parallel()
	for setting, want := range map[string]string{
		EnvStore + "=":                     "must be firestore://PROJECT/COLLECTION",
		EnvStore + "=etcd://127.0.0.1:1/x": "must be firestore://PROJECT/COLLECTION",
		EnvStore + "=" + MemoryStore:       "must be firestore://PROJECT/COLLECTION",
		EnvToken + "=short":                "16",
	} {
		url := serve(t, setting, envService+"=peerlab-bootstrap")
		_, err := bootstrapv1.NewBootstrapServiceClient(dial(t, url, "")).List(t.Context(), &bootstrapv1.ListRequest{})
		name, _, _ := strings.Cut(setting, "=")
		if status.Code(err) != codes.Internal || !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), want) {
			t.Errorf("with %s: %v", setting, err)
		}
	}
}

// curlLine matches a curl command in a page, after a prompt or in back quotes.
var curlLine = regexp.MustCompile("(?m)^\\$ (curl .*)$|`(curl [^`]*)`")

// The curl commands in functions/README.md work. The function has a lab token and an operator token.
func TestCurlInDocs(t *testing.T) {
	need.Programs(t, "curl")
	useFirestore(t)
	page, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	url, dir := serve(t, storeSetting(), EnvToken+"="+labToken, EnvOperatorToken+"="+operatorToken), t.TempDir()
	for name, token := range map[string]string{"token": labToken, "operator-token": operatorToken} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(token+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	commands := curlLine.FindAllStringSubmatch(string(page), -1)
	if len(commands) != 2 {
		t.Fatalf("the page has %d curl commands, want 2: %q", len(commands), commands)
	}
	for _, c := range commands {
		line := c[1] + c[2]
		cmd := exec.CommandContext(t.Context(), "sh", "-c", strings.Replace(line, "curl ", "curl -sS --fail-with-body ", 1))
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "URL="+url, "no_proxy=127.0.0.1")
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), `"roster":`) {
			t.Errorf("%s: %v: %s", line, err, out)
		}
	}
}
