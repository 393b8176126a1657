package etcd

import (
	"context"
	"path/filepath"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"peerlab.example/peerlab/internal/bootstrap/store/etcd"
	"peerlab.example/peerlab/internal/daemon"
)

// cheapPasswords makes logins as fast as etcd allows.
func cheapPasswords(cfg *embed.Config) { cfg.BcryptCost = 4 }

// TestUserAndCertificate checks that the user of the password counts, not the name in the
// certificate. That also holds for a store that was opened before etcd enabled logins.
func TestUserAndCertificate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := daemon.MakeCerts(daemon.CertsConfig{Dir: dir, Names: []string{"stranger"}, Days: 1}); err != nil {
		t.Fatal(err)
	}
	files := daemon.SecurityConfig{
		CAFile: filepath.Join(dir, "ca.crt"), CertFile: filepath.Join(dir, "stranger.crt"), KeyFile: filepath.Join(dir, "stranger.key"),
	}
	addr := startServer(t, cheapPasswords, func(cfg *embed.Config) {
		cfg.ListenClientUrls[0].Scheme, cfg.AdvertiseClientUrls[0].Scheme = "https", "https"
		cfg.ClientTLSInfo = transport.TLSInfo{
			TrustedCAFile: files.CAFile, CertFile: files.CertFile, KeyFile: files.KeyFile, ClientCertAuth: true,
		}
	})
	security, err := daemon.LoadSecurity(files)
	if err != nil {
		t.Fatal(err)
	}
	admin, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, TLS: security.ClientTLS(), Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = admin.Close() }()

	cfg := etcd.Config{Endpoints: []string{addr}, Security: security, Username: "lab", Password: "secret"}
	before := open(t, cfg)
	protect(t, admin)
	for when, s := range map[string]*etcd.Store{"before": before, "after": open(t, cfg)} {
		if err := s.Healthy(t.Context()); err != nil {
			t.Errorf("opened %s logins were enabled: %v", when, err)
		}
	}
	cfg.Username, cfg.Password = "", ""
	wantRefused(t, cfg, "permission denied")
}

// TestLoginAtFrozenMember checks that a read does not wait for a login that gets no answer.
func TestLoginAtFrozenMember(t *testing.T) {
	t.Parallel()
	var freezeNext atomic.Bool
	frozen := make(chan context.Context, 1)
	freeze := func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if _, login := req.(*etcdserverpb.AuthenticateRequest); login && freezeNext.Swap(false) {
			frozen <- ctx
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return handle(ctx, req)
	}
	addr := startServer(t, cheapPasswords, func(cfg *embed.Config) {
		cfg.GRPCAdditionalServerOptions = []grpc.ServerOption{grpc.ChainUnaryInterceptor(freeze)}
	})
	protect(t, dialEtcd(t, addr))
	store := open(t, etcd.Config{Endpoints: []string{addr}, Username: "lab", Password: "secret"})
	if _, err := dialRoot(t, addr).UserChangePassword(t.Context(), "lab", "secret"); err != nil { // ends the token
		t.Fatal(err)
	}
	freezeNext.Store(true)
	if _, err := store.Load(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	select {
	case login := <-frozen:
		if login.Err() != nil {
			t.Error("the read has waited until the frozen login ended")
		}
	default:
		t.Error("the store has not logged in again")
	}
}

// dialRoot returns a client for administration after protect.
func dialRoot(t *testing.T, addr string) *clientv3.Client {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, Username: "root", Password: "secret", Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}
