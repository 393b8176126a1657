package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
	"text/template"

	"peerlab.example/peerlab/internal/testkit/released"
)

func parse(t *testing.T, text string) *template.Template {
	t.Helper()
	m, err := parseManifest("peers.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// lookUp returns the part of an object at a path such as "spec template spec containers 0 image".
func lookUp(o any, path string) any {
	for key := range strings.FieldsSeq(path) {
		switch parent := o.(type) {
		case object:
			o = parent[key]
		case []any:
			o = parent[key[0]-'0']
		default:
			return nil
		}
	}
	return o
}

func TestDefaultManifest(t *testing.T) {
	t.Parallel()
	job, others, err := renderObjects(parse(t, DefaultManifest), &manifestValues{
		Name: "peerlab-first", Peers: []string{"alice", "bob"}, Image: "registry.example/peerlab:1", Args: []string{"--seed", "7"},
		Files: map[string][]byte{"token": []byte("secret")}, DeadlineSeconds: 60,
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(others) != 1 {
		t.Fatalf("got %d objects besides the Job, want the Secret", len(others))
	}
	const pod = "spec template spec "
	for path, want := range map[string]any{
		"metadata name":                      "peerlab-first",
		"spec completionMode":                "Indexed",
		"spec completions":                   2,
		"spec parallelism":                   2,
		"spec activeDeadlineSeconds":         60,
		pod + "containers 0 image":           "registry.example/peerlab:1",
		pod + "containers 0 args 5":          "7",
		pod + "volumes 0 secret secretName":  "peerlab-first",
		pod + "volumes 0 secret defaultMode": 0o440,
	} {
		if got := lookUp(job, path); got != want {
			t.Errorf("%s: got %v, want %v", path, got, want)
		}
	}
	if got := lookUp(others[0], "data token"); got != "c2VjcmV0" {
		t.Errorf("token in the Secret: got %v, want \"secret\" in base64", got)
	}
	text, err := json.Marshal(job)
	if err != nil || strings.Contains(string(text), "c2VjcmV0") {
		t.Errorf("the Job contains the token, or is not valid JSON (%v): %s", err, text)
	}
}

// TestRights checks that only the pods of servers get rights, and that only a second image needs an
// init container.
func TestRights(t *testing.T) {
	t.Parallel()
	const pod, security = "spec template spec ", "containers 0 securityContext "
	for _, test := range []struct {
		run  manifestValues
		want map[string]any
	}{
		{manifestValues{Image: "peerlab"}, map[string]any{
			"initContainers": nil, "containers 0 command": nil, security + "runAsUser": nil, security + "capabilities drop 0": "ALL",
		}},
		{manifestValues{Image: "peerlab", ProgramImage: "python"}, map[string]any{
			"initContainers 0 image": "peerlab", "containers 0 image": "python", security + "capabilities add": nil,
		}},
		{manifestValues{Image: "peerlab", Server: true}, map[string]any{
			security + "runAsUser": 0, security + "capabilities add 0": "NET_ADMIN", security + "readOnlyRootFilesystem": nil,
		}},
	} {
		job, _, err := renderObjects(parse(t, DefaultManifest), &test.run)
		if err != nil {
			t.Fatal(err)
		}
		for path, want := range test.want {
			if got := lookUp(job, pod+path); got != want {
				t.Errorf("%+v: %s: got %v, want %v", test.run, path, got, want)
			}
		}
	}
}

// TestReleasedManifest checks what the manifest of the first two releases can run.
func TestReleasedManifest(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/released.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for want, run := range map[string]*manifestValues{
		"<nil>":                          {},
		"peers.yaml cannot run a server": {Server: true},
		"peers.yaml does not work with --program-image": {ProgramImage: "python"},
	} {
		if got := fmt.Sprint(checkManifest(parse(t, string(text)), run)); !strings.HasPrefix(got, want) {
			t.Errorf("%+v: got %s, want %s", run, got, want)
		}
		if err := checkManifest(parse(t, DefaultManifest), run); err != nil {
			t.Errorf("%+v with the default manifest: %v", run, err)
		}
	}
}

// TestLaterManifests checks that the manifests of later releases run every kind of program.
func TestLaterManifests(t *testing.T) {
	t.Parallel()
	for _, commit := range released.With("manifest.yaml") {
		text, err := fs.ReadFile(released.Files(commit), "manifest.yaml")
		if err != nil {
			t.Fatal(err)
		}
		manifest := parse(t, string(text))
		for _, run := range []*manifestValues{{}, {Server: true}, {ProgramImage: "python"}} {
			_, _, err := renderObjects(manifest, run)
			if err := errors.Join(err, checkManifest(manifest, run)); err != nil {
				t.Errorf("%s, %+v: %v", commit, run, err)
			}
		}
	}
}

// TestManifestQuotes checks that no value can change the meaning of the manifest.
func TestManifestQuotes(t *testing.T) {
	t.Parallel()
	for _, evil := range []string{
		"x\nspec: {hostNetwork: true}", `"}, hostNetwork: true, {"`, "a: b # c", "'", `\`, "{{.Name}}", "no", "1", "---", "*a", "&a", "\t", "",
		"\x00\x1b\x7f\u0085\u009f\u2028\ufeff\uffff", "ü 😀", "$(POD_IP)",
	} {
		run := &manifestValues{Name: evil, Suite: evil, Image: evil, Args: []string{evil}, Files: map[string][]byte{evil: []byte(evil)}}
		job, others, err := renderObjects(parse(t, DefaultManifest), run)
		if err != nil {
			t.Errorf("%q: %v", evil, err)
			continue
		}
		for _, path := range []string{
			"metadata name", "metadata annotations peerlab.example/suite",
			"spec template spec containers 0 image", "spec template spec containers 0 args 4",
		} {
			if got := lookUp(job, path); got != evil {
				t.Errorf("%s: got %q, want %q", path, got, evil)
			}
		}
		if data, _ := others[0]["data"].(object); len(data) != 1 || data[evil] == nil {
			t.Errorf("files: got %v, want %q", data, evil)
		}
	}
}

// TestManifestReadsLikeKubectl compares values with what kubectl 1.32 reads.
func TestManifestReadsLikeKubectl(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]any{
		"yes": true, "Off": false, "true": true, "'yes'": "yes", `"no"`: "no", "!!str on": "on", "yes please": "yes please",
		"2026-01-02": "2026-01-02", "2026-01-02T03:04:05Z": "2026-01-02T03:04:05Z", "0440": 0o440,
	} {
		job, _, err := renderObjects(parse(t, "kind: Job\nspec: [{on: "+text+"}]"), &manifestValues{})
		if got := lookUp(job, "spec 0 on"); err != nil || got != want {
			t.Errorf("%s: got %#v, error %v; want %#v", text, got, err, want)
		}
	}
}

func TestManifestErrors(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"kind: Job\nname: {{.Name":  "template: peers.yaml:2: unclosed action",
		"kind: Job\nx: {{.Nam}}":    "template: peers.yaml:2:5: executing",
		"":                          "peers.yaml: no Job found",
		"kind: Secret":              "peers.yaml: no Job found",
		"kind: Job\n---\nkind: Job": "peers.yaml: there are two Jobs, but all peers must be in one",
		"kind: Job\n x: y":          "peers.yaml: yaml: line 2",
	} {
		m, err := parseManifest("peers.yaml", text)
		if err == nil {
			_, _, err = renderObjects(m, &manifestValues{})
		}
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got error %v, want %s", text, err, want)
		}
	}
}

func TestNewName(t *testing.T) {
	t.Parallel()
	for title, want := range map[string]string{
		"first steps":            "peerlab-first-steps-",
		"":                       "peerlab-",
		"Über 3 Peers!":          "peerlab-ber-3-peers-",
		strings.Repeat("x", 100): "peerlab-" + strings.Repeat("x", 40) + "-",
	} {
		got := newName(title)
		if !strings.HasPrefix(got, want) || len(got) != len(want)+8 {
			t.Errorf("%q: got %q, want %q and 8 random characters", title, got, want)
		}
		if got == newName(title) {
			t.Errorf("%q: got %q twice", title, got)
		}
	}
}
