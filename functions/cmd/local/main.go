// Local serves peerlab's Cloud Function on this machine, with the same framework as Google:
//
//	go run ./cmd/local --store memory:
//	FIRESTORE_EMULATOR_HOST=127.0.0.1:8080 go run ./cmd/local --store firestore://my-project/labs
package main

import (
	"fmt"
	"os"
	"strconv"

	"github.com/GoogleCloudPlatform/functions-framework-go/funcframework"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/functions"
)

// The exit codes are those of peerlab.
const exitFailed, exitUsage, exitCannotBind = 1, 2, 3

func main() {
	store := pflag.String("store", os.Getenv(functions.EnvStore), "the `STORE` of the rosters: memory: or firestore://PROJECT/COLLECTION")
	port := pflag.Uint16("port", 7780, "listen for HTTP on this port of 127.0.0.1")
	pflag.Usage = func() {
		fmt.Fprintf(os.Stderr, `Serves the function on this machine until you press Ctrl-C.

For firestore://, it uses the emulator at $FIRESTORE_EMULATOR_HOST, or else Google's Firestore with
your default credentials. Set $%s and $%s to try it with tokens.

Flags:
%s`, functions.EnvToken, functions.EnvOperatorToken, pflag.CommandLine.FlagUsages())
	}
	pflag.Parse()
	if err := functions.CheckStore(*store); err != nil && *store != functions.MemoryStore {
		fail(exitUsage, fmt.Errorf("--store: %w; for a first try, use %s", err, functions.MemoryStore))
	}
	for name, value := range map[string]string{functions.EnvStore: *store, "FUNCTION_TARGET": "Peerlab"} {
		if err := os.Setenv(name, value); err != nil {
			fail(exitFailed, err)
		}
	}
	_, _ = fmt.Fprintf(os.Stdout, "serving the function at http://127.0.0.1:%d\n", *port)
	fail(exitCannotBind, funcframework.StartHostPort("127.0.0.1", strconv.Itoa(int(*port))))
}

func fail(code int, err error) {
	fmt.Fprintln(os.Stderr, "local:", err)
	os.Exit(code)
}
