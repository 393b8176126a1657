// Package functions is the bootstrap service as a Google Cloud Function named Peerlab. It keeps its
// rosters in Firestore, so that any number of instances work as one service.
//
// The program cmd/local serves the function on this machine, and cmd/deploy deploys it.
package functions

import (
	"context"
	"net/http"
	"os"
	"regexp"
	"sync"

	// Google adds a main function that needs this package.
	_ "github.com/GoogleCloudPlatform/functions-framework-go/funcframework"
	framework "github.com/GoogleCloudPlatform/functions-framework-go/functions"
	"github.com/rs/zerolog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/bootstrap/gateway"
	"peerlab.example/peerlab/internal/bootstrap/store/memory"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/network"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Environment variables that configure the function.
const (
	EnvStore         = "PEERLAB_STORE"          // firestore://PROJECT/COLLECTION, or MemoryStore
	EnvToken         = "PEERLAB_TOKEN"          //nolint:gosec // the name of a variable; callers must send its value
	EnvOperatorToken = "PEERLAB_OPERATOR_TOKEN" //nolint:gosec // the name of a variable; operators must send its value
)

// MemoryStore is a value of EnvStore for a first try. A deployed function rejects it, because each
// instance would have its own rosters, and lose them when it exits.
const MemoryStore = "memory:"

// envService is a variable that Google sets in every deployed function.
const envService = "K_SERVICE"

func init() { //nolint:gochecknoinits // the framework finds functions that init registers
	framework.HTTP("Peerlab", (&function{getenv: os.Getenv}).ServeHTTP)
}

// function is one instance. The first request starts the service. If that fails, the caller gets
// the reason, and the next request tries again.
type function struct {
	getenv func(string) string

	mu      sync.Mutex
	handler http.Handler // guarded by mu
}

// ServeHTTP implements http.Handler.
func (f *function) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	handler, err := f.start(r.Context())
	if err != nil {
		gateway.WriteError(w, err)
		return
	}
	if m := functionPrefix.FindStringSubmatch(r.URL.Path); m != nil {
		handler = http.StripPrefix(m[1], handler)
	}
	handler.ServeHTTP(w, r)
}

// functionPrefix matches paths that begin with the name of the function. Some platforms do not
// remove it.
var functionPrefix = regexp.MustCompile(`^(/[^/]+)/(v1/|openapi\.json$)`)

// start returns the handler of the service, which runs as long as the process.
func (f *function) start(ctx context.Context) (http.Handler, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.handler != nil {
		return f.handler, nil
	}
	log := zerolog.New(os.Stderr).With().Timestamp().Logger()
	misconfigured := func(variable string, err error) (http.Handler, error) {
		log.Error().Err(err).Str("variable", variable).Msg("cannot start the function")
		return nil, status.Errorf(codes.Internal, "the function cannot start with its %s: %v", variable, err)
	}
	security, err := daemon.LoadSecurity(daemon.SecurityConfig{Token: f.getenv(EnvToken), OperatorToken: f.getenv(EnvOperatorToken)})
	if err != nil {
		return misconfigured(EnvToken+" or "+EnvOperatorToken, err)
	}
	store, err := f.store(context.WithoutCancel(ctx))
	if err != nil {
		return misconfigured(EnvStore, err)
	}
	server := daemon.NewServer(daemon.ServerConfig{
		Role: "bootstrap", Name: "function", Network: network.System(), Security: security, Log: log,
		OperatorMethods: bootstrap.OperatorMethods(), OperatorSetting: "--operator-secret when deploying, or " + EnvOperatorToken,
	})
	bootstrapv1.RegisterBootstrapServiceServer(server, bootstrap.NewService(store, bootstrap.Options{Log: log}))
	conn, err := server.Local()
	if err != nil {
		return nil, err
	}
	f.handler, err = gateway.NewHandler(conn, gateway.Options{NoStreams: true})
	return f.handler, err
}

// store opens the store that EnvStore names.
func (f *function) store(ctx context.Context) (bootstrap.Store, error) {
	address := f.getenv(EnvStore)
	if address == MemoryStore && f.getenv(envService) == "" {
		return memory.New(bootstrap.DefaultMaxGroups), nil
	}
	return openStore(ctx, address)
}
