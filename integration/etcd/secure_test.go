package etcd

import (
	"context"
	"crypto/x509"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// wantRefused checks that a store cannot be opened. The error must contain the given words, but no
// password.
func wantRefused(t *testing.T, cfg etcd.Config, words string) {
	t.Helper()
	s, err := etcd.Open(t.Context(), cfg)
	if err == nil {
		_ = s.Close()
	}
	if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(err.Error(), "secret") {
		t.Errorf("open: %v, want %q", err, words)
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	info, err := transport.SelfCert(zap.NewNop(), t.TempDir(), []string{"127.0.0.1:0"}, 1, x509.ExtKeyUsageClientAuth)
	if err != nil {
		t.Fatal(err)
	}
	addr := startServer(t, func(cfg *embed.Config) {
		cfg.ListenClientUrls[0].Scheme, cfg.AdvertiseClientUrls[0].Scheme = "https", "https"
		cfg.ClientTLSInfo = info
		cfg.ClientTLSInfo.ClientCertAuth, cfg.ClientTLSInfo.TrustedCAFile = true, info.CertFile
	})
	config := func(files daemon.SecurityConfig) etcd.Config {
		security, err := daemon.LoadSecurity(files)
		if err != nil {
			t.Fatal(err)
		}
		return etcd.Config{Endpoints: []string{addr}, Security: security}
	}
	resize(t, service(t, config(daemon.SecurityConfig{CAFile: info.CertFile, CertFile: info.CertFile, KeyFile: info.KeyFile})), "a", 10)
	wantRefused(t, config(daemon.SecurityConfig{CertFile: info.CertFile, KeyFile: info.KeyFile}), "certificate signed by unknown authority")
	wantRefused(t, config(daemon.SecurityConfig{CAFile: info.CertFile}), "certificate required")
	wantRefused(t, config(daemon.SecurityConfig{}), "it may require TLS")
}

// TestAuthentication checks that the store needs only a user with access to its prefix. The store
// must still work after an administrator changes other users, which invalidates all logins.
func TestAuthentication(t *testing.T) {
	t.Parallel()
	addr := startServer(t, cheapPasswords)
	cfg := etcd.Config{Endpoints: []string{addr}, Username: "lab", Password: "secret"}
	before := service(t, cfg) // etcd does not know the user yet
	protect(t, dialEtcd(t, addr))
	resize(t, before, "a", 9)
	svc := service(t, cfg)
	resize(t, svc, "a", 10)

	if _, err := dialRoot(t, addr).UserAdd(t.Context(), "another", "secret"); err != nil {
		t.Fatal(err)
	}
	if err := svc.Healthy(t.Context()); err != nil {
		t.Errorf("healthy: %v", err)
	}
	resize(t, svc, "a", 11)

	wrong, elsewhere, nobody := cfg, cfg, cfg
	wrong.Password = "secret1"
	wantRefused(t, wrong, "authentication failed, invalid user ID or password")
	elsewhere.Prefix = "other"
	wantRefused(t, elsewhere, "permission denied")
	nobody.Username, nobody.Password = "", ""
	wantRefused(t, nobody, "user name is empty")
}

// TestExpiredLogins checks that the store logs in again when its token has expired. Many concurrent
// calls must not keep etcd busy with passwords.
func TestExpiredLogins(t *testing.T) {
	t.Parallel()
	key := testfile.Temp(t, "key", "0123456789abcdef0123456789abcdef")
	addr := startServer(t, func(cfg *embed.Config) {
		cfg.AuthToken = "jwt,sign-method=HS256,ttl=1s,priv-key=" + key
	})
	protect(t, dialEtcd(t, addr))
	store := open(t, etcd.Config{Endpoints: []string{addr}, Username: "lab", Password: "secret"})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	end := time.Now().Add(3 * time.Second) // several tokens
	var wg sync.WaitGroup
	for range 50 {
		wg.Go(func() {
			for time.Now().Before(end) {
				if err := store.Healthy(ctx); err != nil {
					t.Errorf("healthy: %v", err)
					return
				}
			}
		})
	}
	wg.Wait()
}

// protect enables authentication, with the users "root" and "lab". "lab" can access the default
// prefix.
func protect(t *testing.T, c *clientv3.Client) {
	t.Helper()
	ctx := t.Context()
	var errs []error
	do := func(_ any, err error) { errs = append(errs, err) }
	do(c.UserAdd(ctx, "root", "secret"))
	do(c.UserGrantRole(ctx, "root", "root"))
	do(c.RoleAdd(ctx, "lab"))
	do(c.RoleGrantPermission(ctx, "lab", "peerlab/", clientv3.GetPrefixRangeEnd("peerlab/"), clientv3.PermissionType(clientv3.PermReadWrite)))
	do(c.UserAdd(ctx, "lab", "secret"))
	do(c.UserGrantRole(ctx, "lab", "lab"))
	do(c.AuthEnable(ctx))
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}
