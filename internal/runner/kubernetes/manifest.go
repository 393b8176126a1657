package kubernetes

import (
	"bytes"
	"crypto/rand"
	_ "embed" // for DefaultManifest
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v3"
)

// DefaultManifest is the default template for the objects of a run.
//
//go:embed peers.yaml
var DefaultManifest string

// runFilesDir is the directory in which pods find the files of their run.
const runFilesDir = "/etc/peerlab"

// manifestValues is the data for the manifest template. Users' manifests refer to its exported
// fields.
type manifestValues struct {
	Name         string   // a unique name for the Job and the Secret
	Suite        string   // the title of the suite
	Peers        []string // the Job has a pod for each
	Image        string   // the container image whose entry point is peerlab
	ProgramImage string   // the container image of the program, or "" if it runs in Image
	Server       bool     // whether the program is a third-party server, which needs root and NET_ADMIN
	// Search is set if the pods are not peers, but run simulations. Each then has one shard (a part
	// of the seeds) of a search for failures.
	Search          bool
	Args            []string          // the arguments that all supervisors share
	Files           map[string][]byte // the contents of the Secret, by file name
	DeadlineSeconds int               // the time limit of the Job, in case it is never deleted
	Own             *ownJob           // set if the Job is only for one peer

	images map[string]string // the image of each peer for which the suite names one
}

// parseManifest parses a template like DefaultManifest. Errors include the given name.
func parseManifest(name, text string) (*template.Template, error) {
	return template.New(name).Funcs(template.FuncMap{"yaml": inYAML}).Parse(text)
}

// checkManifest returns an error if a manifest ignores a value that the run depends on. Manifests
// that were saved from an older peerlab do not know all values. A manifest ignores a value if it
// renders the same text with and without it.
func checkManifest(manifest *template.Template, run *manifestValues) error {
	const advice = `save a new one with "peerlab coordinator manifest", and reapply your changes`
	noServer, noImage, noSearch := *run, *run, *run
	noServer.Server, noImage.ProgramImage, noSearch.Search = false, "", false
	switch {
	case run.Search && sameText(manifest, run, &noSearch):
		return fmt.Errorf("%s does not work with --pods, because it does not use .Search; %s", manifest.Name(), advice)
	case run.Server && sameText(manifest, run, &noServer):
		return fmt.Errorf("%s cannot run a server, because it does not use .Server; %s", manifest.Name(), advice)
	case len(run.images) > 0 && !run.needsOwnJobs(manifest):
		return fmt.Errorf(`the manifest %s lacks the template field .Own, which an "image" line needs; %s`, manifest.Name(), advice)
	case run.ProgramImage != "" && sameText(manifest, run, &noImage):
		return fmt.Errorf("%s does not work with --program-image, because it does not use .ProgramImage; %s",
			manifest.Name(), advice)
	}
	return nil
}

// sameText reports whether a manifest has the same text for both values.
func sameText(manifest *template.Template, a, b *manifestValues) bool {
	var textA, textB strings.Builder
	return manifest.Execute(&textA, a) == nil && manifest.Execute(&textB, b) == nil && textA.String() == textB.String()
}

// notASCII matches the characters that YAML may not allow.
var notASCII = regexp.MustCompile(`[^\x00-\x7e]`)

// inYAML returns v as JSON in ASCII, which is valid YAML on one line.
func inYAML(v any) (string, error) {
	text, err := json.Marshal(v)
	escape := func(char string) string { return fmt.Sprintf(`\U%08x`, []rune(char)[0]) }
	return notASCII.ReplaceAllStringFunc(string(text), escape), err
}

type object map[string]any

// renderObjects executes the template, and returns the Job and the other objects.
func renderObjects(manifest *template.Template, run *manifestValues) (job object, others []object, err error) {
	var text bytes.Buffer
	if err := manifest.Execute(&text, run); err != nil {
		return nil, nil, err
	}
	documents := yaml.NewDecoder(&text)
	for {
		var document yaml.Node
		var o object
		err := documents.Decode(&document)
		if err == nil {
			asKubectl(&document)
			err = document.Decode(&o)
		}
		switch {
		case errors.Is(err, io.EOF) && job == nil:
			return nil, nil, fmt.Errorf("%s: no Job found", manifest.Name())
		case errors.Is(err, io.EOF):
			return job, others, nil
		case err != nil:
			return nil, nil, fmt.Errorf("%s: %w", manifest.Name(), err)
		case o["kind"] == "Job" && job != nil:
			return nil, nil, fmt.Errorf("%s: there are two Jobs, but all peers must be in one", manifest.Name())
		case o["kind"] == "Job":
			job = o
		case o != nil:
			others = append(others, o)
		}
	}
}

// asKubectl makes a document mean what it means to kubectl, which reads YAML 1.1: an unquoted yes
// or off is a boolean, and a date is text.
func asKubectl(n *yaml.Node) {
	var value bool
	switch tag := n.ShortTag(); {
	case tag == "!!timestamp":
		n.Tag = "!!str"
	case tag == "!!str" && n.Style == 0 && n.Decode(&value) == nil:
		n.Tag, n.Value = "!!bool", strconv.FormatBool(value)
	}
	for i, child := range n.Content {
		if n.Kind != yaml.MappingNode || i%2 == 1 { // keys stay text
			asKubectl(child)
		}
	}
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// newName returns a unique name for a Job, such as peerlab-first-steps-k3x7a2bc. It shortens long
// titles, because pod names add an index and have at most 63 characters.
func newName(title string) string {
	slug := notInNames.ReplaceAllString(strings.ToLower(title), "-")
	slug = strings.Trim(slug[:min(len(slug), 40)], "-")
	if slug != "" {
		slug += "-"
	}
	return "peerlab-" + slug + strings.ToLower(rand.Text()[:8])
}
