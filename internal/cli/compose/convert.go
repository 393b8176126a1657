package compose

import (
	"fmt"
	"io/fs"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// converter collects the result for a project.
type converter struct {
	*project
	suiteName string

	blocks  strings.Builder
	gaps    []string               // the reasons of the "unsupported" lines
	secrets map[string]string      // by the name of the variable; no value is empty
	params  map[string]string      // the same for literals
	masked  map[string]string      // the values that a run masks, by the name that it shows
	private map[string]privateFile // the contents of the private directory
	hosts   map[string]*service    // the owner of each host name, in lower case

	sharedPaths []string // the paths of the project that peers share and can change

	// checked are the peers with a health check, and unchecked those without. Jobs are in neither.
	checked, unchecked []string
	healthTimeout      time.Duration // the longest of all services
}

// privateFile is a file or an empty directory.
type privateFile struct {
	mode fs.FileMode
	data []byte
}

func convert(p *project, suiteName string) *converter {
	c := &converter{
		project: p, suiteName: suiteName,
		params: map[string]string{}, masked: map[string]string{},
		secrets: map[string]string{}, private: map[string]privateFile{}, hosts: map[string]*service{},
	}
	if off := phrase.Without(sortedKeys(p.written.Services), sortedKeys(p.Services)); len(off) > 0 {
		fmt.Fprintf(&c.blocks, "# left out, for lack of replicas or of a profile in COMPOSE_PROFILES: %s\n", phrase.List(off))
	}
	c.noteBuilds()
	c.namePeers()
	for _, s := range p.services() {
		(&block{c, s}).convert()
	}
	c.addSecretsFile()
	return c
}

// privatePath returns the path of a private file, relative to the suite.
func (c *converter) privatePath(name string) string {
	return "./" + c.suiteName + privateSuffix + "/" + name
}

// block writes the "for" block of one service.
type block struct {
	*converter
	service *service
}

func (b *block) convert() {
	peers := b.service.peers
	fmt.Fprintf(&b.blocks, "\nfor     %s\n", strings.Join(peers, ","))
	b.program()
	b.environment()
	b.volumes()
	b.files("secret", b.service.Secrets, b.Secrets, b.written.Secrets, "/run/secrets")
	b.files("config", b.service.Configs, b.Configs, b.written.Configs, "/")
	b.dependencies()
	b.lifetime()
	b.health()
	b.networks()
	b.extraHosts()
	b.otherKeys()
	if len(peers) > 1 { // an alias is for one peer
		fmt.Fprintf(&b.blocks, "end\nfor     %s\n", peers[0])
	}
	b.aliases()
	b.blocks.WriteString("end\n")
}

// line adds a line. Its words must already have their quotes.
func (b *block) line(keyword string, words ...string) {
	line := fmt.Sprintf("%-7s %s", keyword, strings.Join(words, " "))
	fmt.Fprintf(&b.blocks, "  %s\n", strings.TrimSpace(line))
}

// comment records a difference from Docker on which the user need not act. It is not printed.
func (b *block) comment(format string, args ...any) {
	fmt.Fprintf(&b.blocks, "  # %s\n", oneLine(fmt.Sprintf(format, args...)))
}

// note tells the user to do something, without which the service may not work.
func (b *block) note(format string, args ...any) {
	text := oneLine(fmt.Sprintf(format, args...))
	b.notes = append(b.notes, b.service.name+": "+text)
	fmt.Fprintf(&b.blocks, "  # note: %s\n", text)
}

// reject adds a line that keeps the suite from running.
func (b *block) reject(format string, args ...any) {
	text := oneLine(fmt.Sprintf(format, args...))
	b.gaps = append(b.gaps, b.service.name+": "+text)
	b.line("unsupported", quote(text))
}

func oneLine(text string) string { return phrase.Clean(strings.Join(strings.Fields(text), " ")) }
