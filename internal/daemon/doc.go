// Package daemon has what all roles share: the gRPC server with health, reflection, version and
// events, client connections, TLS and tokens, and the log.
//
//	srv := daemon.NewServer(daemon.ServerConfig{Role: "peer", Name: "alice", Network: network.System(), …})
//	bootstrapv1.RegisterBootstrapServiceServer(srv, service)
//	err := srv.Start(ctx, "127.0.0.1:0") // listens, then serves; srv.Addr() is known now
//	defer srv.Close()
package daemon
