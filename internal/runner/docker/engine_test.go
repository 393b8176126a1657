package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/runner"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

func wantUsage(t *testing.T, err error, text string) {
	t.Helper()
	if _, ok := errors.AsType[*runner.UsageError](err); !ok || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want a usage error with %q", err, text)
	}
}

func TestWindowsContainers(t *testing.T) {
	t.Parallel()
	e := &engine{run: func(context.Context, dockerCall) (string, error) { return "windows/amd64", nil }}
	wantUsage(t, e.connect(t.Context()), "switch it to Linux containers")
}

func TestFetch(t *testing.T) {
	t.Parallel()
	pulled := false
	e := &engine{run: func(_ context.Context, c dockerCall) (string, error) {
		if c.args[len(c.args)-1] == "redis:7" && (pulled || c.args[0] == "pull") {
			pulled = true
			return `{"User": "redis"}`, nil
		}
		return "", errors.New("manifest unknown")
	}}
	if c, err := e.fetch(t.Context(), "redis:7", t.Logf); err != nil || c.User != "redis" {
		t.Errorf("got %+v and error %v, want the user redis", c, err)
	}
	_, err := e.fetch(t.Context(), "redis:77", t.Logf)
	wantUsage(t, err, "image redis:77: cannot pull")
}

func TestPodmanAsDocker(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"podman version 4.3.1", "docker version 4.3.1"} { // Docker begins with a capital
		e := &engine{run: func(context.Context, dockerCall) (string, error) { return version, nil }}
		wantUsage(t, e.connect(t.Context()), "podman, which is not supported")
	}
}

func TestHealthCheck(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"Healthcheck": {"Test": ["NONE"]}}`:                                                            "[] 3m0s",
		`{"Healthcheck": {"Test": ["CMD", "ping", "-q"]}}`:                                               `["ping" "-q"] 3m0s`,
		`{"Healthcheck": {"Test": ["CMD-SHELL", "a b"], "Interval": 1000000000, "Timeout": 1000000000}}`: `["/bin/sh" "-c" "a b"] 30s`,
		`{"Healthcheck": {"Test": ["CMD", "a"], "StartPeriod": 60000000000}}`:                            `["a"] 4m0s`,
	} {
		var c imageConfig
		err := json.Unmarshal([]byte(text), &c)
		if got := fmt.Sprintf("%q %s", c.settings().Health, c.settings().HealthTiming.Within()); got != want || err != nil {
			t.Errorf("%s: got %s and error %v, want %s", text, got, err, want)
		}
	}
}

func TestWrongSupervisor(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		self:        "built for " + runtime.GOOS + "/" + runtime.GOARCH + ", but the Docker engine needs linux/other",
		"docker.go": "not a program built with Go",
		"none":      "--supervisor none: ",
	} {
		_, _, err := findSupervisor(t.Context(), file, "other", t.Logf)
		wantUsage(t, err, want)
	}
}

func TestRoute(t *testing.T) {
	t.Parallel()
	const gateway = "172.18.0.1"
	for _, tt := range []struct{ flag, advertise, gateway, listen, host string }{
		{"", "", gateway, gateway + ":0", gateway},
		{"", "", "", "127.0.0.1:0", desktopHost},
		{"", "host.lima.internal", "", "127.0.0.1:0", "host.lima.internal"},
		{"0.0.0.0:7700", "", gateway, "0.0.0.0:7700", gateway},
		{"0.0.0.0:7700", "", "", "0.0.0.0:7700", ""},
		{"192.0.2.1:0", "", "", "192.0.2.1:0", "192.0.2.1"},
	} {
		s := &lab.Setup{Listen: "127.0.0.1:0"}
		if tt.flag != "" {
			s.Listen, s.ListenSet = tt.flag, true
		}
		if listen, host, err := chooseAddresses(s, tt.advertise, tt.gateway); listen != tt.listen || host != tt.host || err != nil {
			t.Errorf("%+v: got %q, %q and error %v", tt, listen, host, err)
		}
	}
	_, _, err := chooseAddresses(&lab.Setup{Listen: "127.0.0.1:0", ListenSet: true}, "", gateway)
	wantUsage(t, err, "cannot reach a loopback address")
}
