package main

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/bootstrap/store/storetest"
)

// TestMain runs the program itself if the test below has started this process.
func TestMain(m *testing.M) {
	if os.Getenv("RUN_LOCAL") != "" {
		main()
	}
	os.Exit(m.Run())
}

func TestServe(t *testing.T) {
	t.Parallel()
	t.Run("firestore", func(t *testing.T) { serves(t, "firestore://peerlab-test/labs", "/openapi.json") })
	t.Run("memory", func(t *testing.T) { serves(t, "memory:", "/v1/list") })
}

// serves starts the program with a store, and checks that it answers at path. No Firestore runs.
func serves(t *testing.T, store, path string) {
	t.Helper()
	u := url.URL{Scheme: "http", Host: storetest.FreeAddr(t), Path: path}
	cmd := exec.Command(os.Args[0], "--store", store, "--port", u.Port())
	cmd.Env = append(os.Environ(), "RUN_LOCAL=1", "FIRESTORE_EMULATOR_HOST=127.0.0.1:1")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(time.Minute); ; <-tick.C {
		r, err := http.Get(u.String())
		if err == nil {
			_ = r.Body.Close()
			if r.StatusCode != http.StatusOK {
				t.Errorf("%s: %s", u.String(), r.Status)
			}
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the program does not answer: %v", err)
		}
	}
}
