//go:build unix

package process

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"

	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/peer/agent"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

// peerMode is an environment variable that turns the test binary into a peer. If its value is
// "good", the peer connects to the coordinator. If it is "mute", the peer never connects. If it is
// "fails", the peer exits at once. For "token", see serveToken.
const peerMode = "PEERLAB_TEST_PEER"

func TestMain(m *testing.M) {
	mode := os.Getenv(peerMode)
	if mode == "" {
		goleak.VerifyTestMain(m)
		return
	}
	if err := peer(mode); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(3)
	}
}

// flagOf returns the value of a flag in a peer's arguments.
func flagOf(args []string, name string) string { return args[slices.Index(args, name)+1] }

// peer runs a peer that is connected only to its coordinator.
func peer(mode string) error {
	name := flagOf(os.Args, "--name")
	fmt.Fprintln(os.Stderr, name, "starts")
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	switch mode {
	case "fails":
		return errors.New("no such thing")
	case "token":
		return serveToken(flagOf(os.Args, "--listen"), flagOf(os.Args, "--peers"))
	case "mute":
		<-ctx.Done()
		return nil
	}
	conn, err := grpc.NewClient(flagOf(os.Args, "--coordinator"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = agent.Attach(ctx, testcoordv1.NewCoordinatorServiceClient(conn), &testcoordv1.Hello{Name: name},
		&command.Executor{Table: table(conn)}, event.New(name, 100))
	return err
}

// table returns the commands of a peer. conn is the peer's connection to the coordinator.
func table(conn *grpc.ClientConn) *command.Table {
	spec := func(name string, run func(context.Context, *app.Env) error) app.Spec {
		return app.Spec{Name: name, Summary: "for tests", Example: name, Run: func(ctx context.Context, env *app.Env, _ app.Args) (any, error) { return nil, run(ctx, env) }}
	}
	t, err := command.New(
		spec("greet", func(_ context.Context, env *app.Env) error { _, err := io.WriteString(env.Out, "hello"); return err }),
		spec("wait", func(ctx context.Context, _ *app.Env) error { <-ctx.Done(); return context.Cause(ctx) }),
		spec("remember", func(context.Context, *app.Env) error { return os.Mkdir(flagOf(os.Args, "--memory"), 0o700) }), // fails the second time, because the directory exists
		spec("store", func(context.Context, *app.Env) error {
			file := filepath.Join(flagOf(os.Args, "--data"), rand.Text()) // a new file, which needs more space
			return errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, make([]byte, 10_000), 0o600))
		}),
		spec("crash", func(context.Context, *app.Env) error { os.Exit(7); return nil }),
		spec("panic", func(context.Context, *app.Env) error {
			debug.SetTraceback("all") // makes the output longer than the part that is shown
			go panic("boom")
			select {}
		}),
		spec("hang", func(context.Context, *app.Env) error { // the peer waits for its commands, so it also ignores SIGTERM
			_ = conn.Close()
			select {}
		}),
	)
	if err != nil {
		panic(err)
	}
	return t
}
