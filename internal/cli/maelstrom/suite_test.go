package maelstrom

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// suiteFor returns the suite for some flags of "maelstrom test", followed by all notes and errors.
func suiteFor(t *testing.T, args ...string) string {
	t.Helper()
	var notes bytes.Buffer
	test, flags := &testCommand{std: cmdline.Stdio{Err: &notes}}, pflag.NewFlagSet("", pflag.ContinueOnError)
	test.addFlags(flags)
	if err := flags.Parse(append([]string{"-w", "echo", "--bin", "node"}, args...)); err != nil {
		t.Fatal(err)
	}
	text, err := test.suiteText(flags, flags.Args())
	if err != nil {
		return notes.String() + err.Error()
	}
	return text + notes.String()
}

func TestMaelstromSuite(t *testing.T) {
	t.Parallel()
	file := testfile.Temp(t, "nodes", "\ufeffa\r\n\r\n b \r\n")
	for flags, want := range map[string]string{
		"":           "peers   n1 n2 n3 n4 n5\n",
		"--nodes n1": "peers   n1\n",
		"-n e --node f --nodes c,d --nodes-file FILE": "peers   a b c d e f\n",
		"--nodes a --node-count 2":                    "peers   n0 n1\n",
		"-n a --node-count 2":                         "no effect with --node-count",
		"--nodes ,":                                   "missing node names",
		"--nodes a -n a":                              `duplicate node name "a"`,
		"--nodes all":                                 `"all" is a reserved word`,
		"--nodes workload":                            `"workload" is a reserved word`,
		"--nodes ../a":                                "must be a letter followed by",
		"--nodes n[1..3]":                             "must be a letter followed by",
		"--nodes c1":                                  "reserved for a client",
		"--nodes seq-kv":                              "reserved for a service",
		"--nodes-file FILE.missing":                   "--nodes-file: open",
		"--nemesis partition,kill":                    "lab chaos kill at once every 20s longest 20s for 1m0s &\nlab chaos partition at once",
		"–-nemesis partition":                         "retype it as --nemesis\n",
		"—rate=5":                                     "retype it as --rate=5\n",
		"−w echo":                                     "retype it as -w\n",
		"\u200b--rate 5":                              "retype it as --rate\n",
	} {
		args := strings.Fields(flags)
		for i := range args {
			args[i] = strings.Replace(args[i], "FILE", file, 1)
		}
		if got := suiteFor(t, args...); !strings.Contains(got, want) {
			t.Errorf("%s: got\n%s\nwant %q", flags, got, want)
		}
	}
	if got := suiteFor(t, "plain", "--", "–x", "-y"); strings.Contains(got, "warning") {
		t.Errorf("got a warning for arguments of the node:\n%s", got)
	}
}
