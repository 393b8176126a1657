package delve

import (
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed follow.star
var script string

// Follow changes a command "dlv exec" so that Delve also debugs the processes that a simulation
// starts for its peers. It adds the script follow.star, and keeps its files in dir. sources is JSON
// that maps the paths in the programs to source directories, from guest.Sources.JSON.
func Follow(dlv *exec.Cmd, headless bool, dir, sources string) error {
	file, commands := filepath.Join(dir, "follow.star"), filepath.Join(dir, "init")
	flag := "--init=" + commands
	if headless { // a server takes no script, so a first client runs it
		// Without stdin, Ctrl-C reaches the server, which outlasts its clients.
		dlv.Stdin = nil
		dlv.Stdout = &serverOutput{to: dlv.Stdout, client: exec.Command(dlv.Path, "connect", flag)} //nolint:gosec // the same dlv
		flag = "--accept-multiclient"
	}
	dlv.Args = append([]string{dlv.Path, "exec", flag}, dlv.Args[2:]...)
	return cmp.Or(os.WriteFile(file, []byte("SOURCES = "+sources+"\n"+script), 0o600),
		os.WriteFile(commands, []byte("source "+file+"\n"), 0o600))
}

// serverOutput is the standard output of a headless Delve server. When the server prints its
// address, serverOutput first runs client, which loads the script, and only then passes the line
// on. So the user's debugger cannot connect too early.
type serverOutput struct {
	to     io.Writer
	client *exec.Cmd
}

func (o *serverOutput) Write(b []byte) (int, error) {
	if _, rest, ok := strings.Cut(string(b), "API server listening at: "); ok {
		addr, _, _ := strings.Cut(rest, "\n")
		o.client.Args = append(o.client.Args, addr)
		o.client.Stdin, o.client.Stderr = strings.NewReader("exit\nno\n"), os.Stderr // do not kill the server
		if err := o.client.Run(); err != nil {
			_, _ = fmt.Fprintln(os.Stderr, "Delve cannot follow the peer processes: dlv connect:", err)
		}
	}
	return o.to.Write(b)
}
