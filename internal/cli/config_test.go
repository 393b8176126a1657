package cli

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var update = flag.Bool("update", false, "write the generated parts of docs/ anew")

func chatOnly() []func() app.App { return []func() app.App{func() app.App { return chat.New() }} }

// TestConfigurationPageIsUpToDate compares the tables of settings in docs/reference/configuration.md with the
// code.
func TestConfigurationPageIsUpToDate(t *testing.T) {
	t.Parallel()
	const path = "../../docs/reference/configuration.md"
	page := testfile.Read(t, path)
	for role, table := range map[string]*config.Table{
		"peer": workbench.Settings(chatOnly()), "bootstrap": bootstrapSettings(),
	} {
		begin := "<!-- begin: settings of peerlab " + role + "; task generate -->\n"
		head, rest, ok := strings.Cut(page, begin)
		_, tail, ok2 := strings.Cut(rest, "<!-- end -->")
		if !ok || !ok2 {
			t.Fatalf("the page has no marks for the settings of %s", role)
		}
		want := "\n" + settingsTable(t, table, role == "peer") + "\n"
		page = head + begin + want + "<!-- end -->" + tail
	}
	testfile.Golden(t, path, page, *update)
}

// settingsTable returns a Markdown table of settings. For a peer, the last column says when a setting
// can change, and the table also has the security settings that both roles share.
func settingsTable(t *testing.T, table *config.Table, peer bool) string {
	t.Helper()
	defaults, err := table.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	row := func(cells ...string) {
		if !peer {
			cells = cells[:4]
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
	}
	row("field", "description", "kind", "default", "live")
	row("---", "---", "---", "---", "---")
	group := ""
	for _, f := range table.Fields() {
		if f.Group == "security" && !peer {
			continue
		}
		if f.Group != group {
			group = f.Group
			row("**"+group+"**", "", "", "", "")
		}
		kind := string(f.Kind)
		if f.Kind == app.Enum {
			kind = strings.Join(f.Values, ", ")
		}
		v := defaults.Value(f.Key)
		value := "`" + v.Text + "`"
		switch {
		case f.DefaultDoc != "":
			value = "`" + f.DefaultDoc + "`"
		case v.Text == "":
			value = "none"
		}
		row("`"+f.Key+"`", f.Summary, kind, value, string(f.Live))
	}
	return b.String()
}

// TestConfigurationExamples loads the example from docs/reference/configuration.md, and the settings of the
// service in deploy/systemd.
func TestConfigurationExamples(t *testing.T) {
	t.Parallel()
	_, rest, _ := strings.Cut(testfile.Read(t, "../../docs/reference/configuration.md"), "```yaml\n")
	example, _, ok := strings.Cut(rest, "```")
	if !ok {
		t.Fatal("docs/reference/configuration.md has no example")
	}
	service := testfile.Read(t, "../../deploy/systemd/bootstrap.yaml")
	for text, table := range map[string]*config.Table{example: workbench.Settings(chatOnly()), service: bootstrapSettings()} {
		said, err := table.Parse("example", []byte(text))
		if err == nil {
			_, err = table.Resolve(said)
		}
		if err != nil {
			t.Errorf("%v in\n%s", err, text)
		}
	}
}

// TestKeysAreFlags checks that every field of a configuration file is also a flag. It also checks
// the reverse, except for flags that belong to a single run, such as --exec.
func TestKeysAreFlags(t *testing.T) {
	t.Parallel()
	root := newRoot(cmdline.Stdio{}, chatOnly())
	for role, more := range map[string][]string{"peer": {"config", "coordinator", "coordinator-timeout", "data", "exec", "file", "log-folder", "memory", "seed", "tune"}, "bootstrap": {"config"}} {
		cmd, _, err := root.Find([]string{role})
		if err != nil {
			t.Fatal(err)
		}
		table := bootstrapSettings()
		if role == "peer" {
			table = workbench.Settings(chatOnly())
		}
		want := slices.Concat(more, table.Keys())
		var got []string
		for line := range strings.Lines(cmd.Flags().FlagUsagesWrapped(0)) {
			_, name, ok := strings.Cut(line, "--")
			if name, _, _ = strings.Cut(name, " "); ok {
				got = append(got, strings.TrimSpace(name))
			}
		}
		for _, f := range table.Fields() {
			if f.Inherit != nil && cmd.Flags().Lookup(f.Key) != nil {
				got = append(got, f.Key)
			}
		}
		slices.Sort(want)
		slices.Sort(got)
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s: the flags do not match the settings (-want +got):\n%s", role, d)
		}
	}
}
