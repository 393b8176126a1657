package maelstrom

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// nodeFlags are the flags that name the nodes.
type nodeFlags struct {
	count      int
	list, file string
	single     []string
}

func (n *nodeFlags) add(flags *pflag.FlagSet) {
	flags.IntVar(&n.count, "node-count", 5, "number of nodes")
	flags.StringVar(&n.list, "nodes", "", "comma-separated node `NAMES`")
	flags.StringSliceVarP(&n.single, "node", "n", nil, "`NAME` of a node; repeatable")
	flags.StringVar(&n.file, "nodes-file", "", "`FILE` with one node name per line")
}

// names returns the names of the nodes. As in Maelstrom, --node-count overrides the other flags.
func (n *nodeFlags) names(flags *pflag.FlagSet, say func(string, ...any)) ([]string, error) {
	named := slices.ContainsFunc([]string{"nodes", "node", "nodes-file"}, flags.Changed)
	first := 1 // without --node-count, Maelstrom counts from 1
	switch {
	case flags.Changed("node-count"):
		first = 0
		if named {
			say("hint: --nodes, --node and --nodes-file have no effect with --node-count")
		}
	case named:
		return n.explicitNames()
	}
	if n.count < 1 || n.count > words.MaxPeers {
		return nil, fmt.Errorf("--node-count %d: must be between 1 and %d", n.count, words.MaxPeers)
	}
	var names []string
	for i := range n.count {
		names = append(names, fmt.Sprint("n", first+i))
	}
	return names, nil
}

// explicitNames returns the names of --nodes-file, --nodes and --node, in this order.
func (n *nodeFlags) explicitNames() ([]string, error) {
	var file []byte
	if n.file != "" {
		var err error
		if file, err = textfile.Read(n.file); err != nil {
			return nil, fmt.Errorf("--nodes-file: %w", err)
		}
	}
	all := strings.Join(append([]string{string(file), n.list}, n.single...), ",")
	names := strings.FieldsFunc(all, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	switch {
	case len(names) == 0:
		return nil, errors.New("missing node names; write, for example, --nodes n1,n2")
	case len(names) > words.MaxPeers:
		return nil, fmt.Errorf("too many node names: %d; the limit is %d", len(names), words.MaxPeers)
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("duplicate node name %q", name)
		}
		if why := cmp.Or(words.NewNames().WhyReserved(name), invalidNodeName(name)); why != "" {
			return nil, fmt.Errorf("%s; give the node another name, such as n1", why)
		}
	}
	return names, nil
}

// invalidNodeName returns why a node cannot have a name, or "" if it can.
func invalidNodeName(name string) string {
	switch {
	case !words.ValidName(name):
		return fmt.Sprintf("invalid name %.70q: must be a letter followed by up to 62 letters, digits, '-', '_' or '.'", name)
	case slices.Contains([]string{"program", "workload", "faults"}, name): // they begin lines of the suite
		return fmt.Sprintf("%q is a reserved word", name)
	case slices.Contains([]string{"lin-kv", "seq-kv", "lww-kv", "lin-tso"}, name):
		return fmt.Sprintf("%q is reserved for a service", name)
	case name[0] == 'c' && regexp.MustCompile(`^c\d+$`).MatchString(name):
		return fmt.Sprintf("%q is reserved for a client", name)
	}
	return ""
}
