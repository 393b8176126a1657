package report

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file writes the snapshots of a peer-to-peer topology that a run has measured as Graphviz DOT
// files. A node's Component numbers its connected component, from 1 for the largest. It is 0 for a
// peer that is down.

// graphFile is a graph with the name of its DOT file.
type graphFile struct {
	record.Graph
	file string
}

var unsafeInFileName = regexp.MustCompile(`[^a-z0-9_-]+`)

// graphFiles names the files: graph-shape.dot for the first graph "shape", then graph-shape.2.dot.
// The names have no capitals, which some file systems do not tell apart.
func graphFiles(graphs []record.Graph) []graphFile {
	used := map[string]int{}
	return phrase.Each(graphs, func(g record.Graph) graphFile {
		name := "graph-" + unsafeInFileName.ReplaceAllString(strings.ToLower(cutTo(g.Name, 64)), "_")
		used[name]++
		if used[name] > 1 {
			name += fmt.Sprint(".", used[name])
		}
		return graphFile{g, name + ".dot"}
	})
}

// dotFiles returns the functions that write graphs, by the names of their files.
func dotFiles(graphs []record.Graph) map[string]func(io.Writer) error {
	files := map[string]func(io.Writer) error{}
	for _, g := range graphFiles(graphs) {
		files[g.file] = g.writeDOT
	}
	return files
}

// dotHeader returns the first line of a DOT file. Clear removes only files whose header has their
// own name, so a copy that the user has made under another name survives.
func dotHeader(file string) string { return "// " + file + ", written by peerlab\n" }

// componentColours are those of measures.css. Only the largest component has the first.
var componentColours = []string{"#0072b2", "#009e73", "#cc79a7", "#b08800", "#7a5cc7", "#3aa6d0"}

const downStyle = `color="#c04a00", style=dashed`

// writeDOT writes the graph in the language of Graphviz.
func (g graphFile) writeDOT(w io.Writer) error {
	out := bufio.NewWriter(w) // keeps the first error for Flush
	line := func(format string, args ...any) { _, _ = fmt.Fprintf(out, format+"\n", args...) }
	line("%sdigraph %s {", dotHeader(g.file), dotString(g.Name))
	line("  label=%s", dotString(g.Name+" at "+formatSeconds(g.At)))
	line("  layout=sfdp; overlap=scale; outputorder=edgesfirst")
	line(`  node [style=filled, fillcolor=white, penwidth=2]; edge [color="#8b949e"]`)
	names := phrase.Each(g.Nodes, func(n record.GraphNode) string { return dotString(n.Peer) })
	for i, n := range g.Nodes {
		switch {
		case n.Component <= 0:
			line("  %s [component=0, %s]", names[i], downStyle)
		case n.Component == 1:
			line("  %s [component=1, color=%q]", names[i], componentColours[0])
		default:
			others := componentColours[1:]
			line("  %s [component=%d, color=%q]", names[i], n.Component, others[(n.Component-2)%len(others)])
		}
	}
	for from := range g.Nodes {
		for _, to := range neighboursOf(g.Graph, from) {
			if g.Nodes[to].Component > 0 {
				line("  %s -> %s", names[from], names[to])
			} else {
				line("  %s -> %s [%s]", names[from], names[to], downStyle)
			}
		}
	}
	line("}")
	return out.Flush()
}

// In a label, Graphviz replaces escapes such as \N, and entities such as &lt;.
var dotEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "&", "&amp;")

func dotString(s string) string { return `"` + dotEscaper.Replace(shortText(s)) + `"` }
