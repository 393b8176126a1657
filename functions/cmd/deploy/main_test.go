package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"cloud.google.com/go/functions/apiv2/functionspb"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// emptyZip is an archive without files.
var emptyZip = []byte("PK\x05\x06" + strings.Repeat("\x00", 18))

// command runs a command line against the fake.
func (f *fakeGoogle) command(ctx context.Context, line string) (stdout, stderr string, err error) {
	var out, errs bytes.Buffer
	cmd := newCommand(f.cloud)
	cmd.SetArgs(append(strings.Fields(line), "--project", "my-lab-1"))
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	err = cmd.ExecuteContext(ctx)
	return out.String(), errs.String(), err
}

func wantIn(t *testing.T, what, text string, want ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(text, w) {
			t.Errorf("%s lacks %q:\n%s", what, w, text)
		}
	}
}

func TestDeployUpdateShowDelete(t *testing.T) {
	t.Parallel()
	f := new(fakeGoogle).start(t)
	for _, step := range []struct {
		line           string
		stdout, stderr []string
	}{
		{"deploy --allow-unauthenticated --token-secret lab-token:2 --max-instances 7", []string{"https://lab.example\n"}, []string{"build: complete https://logs.example\n"}},
		{"status", []string{"ACTIVE", "0 to 7, 256Mi", "firestore://my-lab-1/peerlab", "PEERLAB_TOKEN from lab-token:2"}, nil},
		{"update --memory 512Mi --operator-secret ops", []string{"https://lab.example\n"}, nil},
		{"status", []string{"0 to 7, 512Mi", "PEERLAB_TOKEN from lab-token:2", "PEERLAB_OPERATOR_TOKEN from ops:latest"}, nil},
		{"status --json", []string{`"maxInstanceRequestConcurrency"`}, nil},
		{"delete", []string{"deleted peerlab-bootstrap\n"}, nil},
	} {
		stdout, stderr, err := f.command(t.Context(), step.line)
		if err != nil {
			t.Errorf("%s: %v", step.line, err)
		}
		wantIn(t, "output of "+step.line, stdout, step.stdout...)
		wantIn(t, "progress of "+step.line, stderr, step.stderr...)
	}
	if f.uploaded != string(emptyZip) || len(f.policy.Bindings) != 1 || !isEverybody(f.policy.Bindings[0]) {
		t.Errorf("uploaded %q, want an empty zip; the access policy is %+v, want one binding for everybody", f.uploaded, f.policy)
	}
	for _, line := range []string{"status", "delete"} {
		_, stderr, err := f.command(t.Context(), line)
		if err == nil {
			t.Errorf("%s succeeded without a function", line)
		}
		wantIn(t, "standard error of "+line, stderr, "deploy: project my-lab-1 has no function peerlab-bootstrap in europe-west1")
	}
}

func TestNotesAboutAccess(t *testing.T) {
	t.Parallel()
	f := new(fakeGoogle).start(t)
	_, stderr, _ := f.command(t.Context(), "deploy")
	wantIn(t, "standard error for a closed function", stderr, "peers cannot call this function without --allow-unauthenticated")
	_, stderr, _ = f.command(t.Context(), "deploy --allow-unauthenticated")
	wantIn(t, "standard error for an open function", stderr, "protect them with --token-secret")
}

func TestErrorHints(t *testing.T) {
	t.Parallel()
	disabled, err := status.New(codes.PermissionDenied, "API not used before").WithDetails(&errdetails.ErrorInfo{
		Reason: "SERVICE_DISABLED", Domain: "googleapis.com", Metadata: map[string]string{"service": "cloudfunctions.googleapis.com"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		google *fakeGoogle
		want   []string
	}{
		"no credentials":   {&fakeGoogle{refuse: status.Error(codes.Unauthenticated, "who?")}, []string{"gcloud auth application-default login"}},
		"no permission":    {&fakeGoogle{refuse: status.Error(codes.PermissionDenied, "no")}, []string{"roles/cloudfunctions.developer", "my-lab-1"}},
		"API not enabled":  {&fakeGoogle{refuse: disabled.Err()}, []string{"gcloud services enable cloudfunctions.googleapis.com --project my-lab-1"}},
		"upload refused":   {&fakeGoogle{uploadStatus: 403}, []string{"upload the source: 403 Forbidden"}},
		"build that fails": {&fakeGoogle{buildError: "undefined: x"}, []string{"build: undefined: x", "build: complete https://logs.example", "Build failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stdout, stderr, err := tt.google.start(t).command(t.Context(), "deploy")
			if err == nil || stdout != "" {
				t.Errorf("got the error %v and the output %q, want an error and no output", err, stdout)
			}
			wantIn(t, "standard error", stderr, tt.want...)
		})
	}
}

func TestMissingCredentials(t *testing.T) {
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "missing.json")
	_, stderr, err := new(fakeGoogle).command(t.Context(), "status")
	if err == nil {
		t.Error("no error without credentials")
	}
	wantIn(t, "standard error", stderr, "missing.json", "gcloud auth application-default login")
}

func TestForeignFunction(t *testing.T) {
	t.Parallel()
	f := new(fakeGoogle).start(t)
	name := "projects/my-lab-1/locations/europe-west1/functions/shop"
	f.deployed[name] = &functionspb.Function{Name: name, BuildConfig: &functionspb.BuildConfig{EntryPoint: "Sell"}}
	_, stderr, err := f.command(t.Context(), "deploy --name shop")
	if err == nil || f.uploaded != "" {
		t.Errorf("got the error %v and an upload of %q, want an error and no upload", err, f.uploaded)
	}
	wantIn(t, "standard error", stderr, `shop is another function, whose entry point is "Sell"`)
}

// Ctrl-C ends the program, but not the deployment.
func TestInterrupt(t *testing.T) {
	t.Parallel()
	f := (&fakeGoogle{waiting: make(chan struct{}, 1)}).start(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	go func() {
		<-f.waiting
		cancel(errors.New("interrupt"))
	}()
	_, stderr, err := f.command(ctx, "deploy")
	if err == nil {
		t.Error("the command did not fail")
	}
	wantIn(t, "standard error", stderr, "operations/1 goes on in Google Cloud", "interrupt")
}

func TestDryRun(t *testing.T) {
	t.Parallel()
	f := new(fakeGoogle).start(t)
	stdout, _, err := f.command(t.Context(), "deploy --dry-run --allow-unauthenticated")
	if err != nil || !json.Valid([]byte(stdout)) || len(f.calls) > 0 {
		t.Errorf("got the error %v, the calls %v and the output %q; want no error, no calls and JSON", err, f.calls, stdout)
	}
	wantIn(t, "the plan", stdout, "functions/peerlab-bootstrap", "PEERLAB_STORE")
}

func TestEarlyMistakes(t *testing.T) {
	t.Parallel()
	f := new(fakeGoogle).start(t)
	for line, want := range map[string]string{
		"deploy --collection a/b": "--project or --collection",
		"deploy --timeout 1.5s":   "--timeout must be in whole seconds",
		"deploy --no-such-flag":   "unknown flag",
		"deploy it":               "unknown command",
	} {
		_, stderr, err := f.command(t.Context(), line)
		if err == nil || len(f.calls) > 0 {
			t.Errorf("%s: got the error %v and the calls %v, want an error and no calls", line, err, f.calls)
		}
		wantIn(t, "standard error of "+line, stderr, want)
	}
}

// functions/README.md names only commands and flags that exist.
func TestDocs(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(page), "\\\n", " ")
	lines := regexp.MustCompile("(?m)(?:^\\$ |\\(|`)go run \\./cmd/deploy ([^|)`\\n]*)").FindAllStringSubmatch(text, -1)
	if len(lines) < 4 {
		t.Fatalf("the page has only %d commands", len(lines))
	}
	for _, line := range lines {
		cmd, args, err := newCommand(cloud{}).Find(strings.Fields(line[1]))
		if err == nil {
			err = cmd.ParseFlags(args)
		}
		if err != nil {
			t.Errorf("%s: %v", line[0], err)
		}
	}
	deploy, _, _ := newCommand(cloud{}).Find([]string{"deploy"})
	for _, flag := range regexp.MustCompile("`--([a-z-]+)").FindAllStringSubmatch(text, -1) {
		if deploy.Flag(flag[1]) == nil {
			t.Errorf("the page has the unknown flag --%s", flag[1])
		}
	}
}
