package interp

import (
	"context"
	"io/fs"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"go.uber.org/goleak"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// table returns commands that do nothing, and some metrics.
func table() *command.Table {
	text := []app.Param{{Name: "text", Kind: app.Text, Repeated: true}}
	spec := func(name string, params ...app.Param) app.Spec {
		nothing := func(context.Context, *app.Env, app.Args) (any, error) { return nil, nil }
		return app.Spec{Name: name, Summary: "for tests", Example: name, Params: params, Run: nothing}
	}
	local := spec("log file")
	local.Local = true
	t, err := command.New(
		spec("init"), spec("noop"), spec("fault", text...), spec("accuse", text...), spec("msg", text...), spec("echo", text...),
		spec("bootstrap list"), spec("bootstrap config", text...), spec("broadcast add", text...), spec("broadcast del", text...), spec("broadcast list"),
		spec("member leave"), spec("member count"), spec("member list"), spec("member info", app.Param{Name: "name", Kind: app.MemberName}),
		spec("sleep", app.Param{Name: "time", Kind: app.Duration}), spec("shout", text...), spec("fail"), spec("crash"), spec("panic"), spec("quit"),
		spec("metrics", app.Param{Name: "name", Kind: app.Word}), spec("tell", text...), local,
	)
	if err != nil {
		panic(err)
	}
	t.Metrics = []app.Metric{
		{Name: "heard_total", Labels: []string{"from"}, Help: "messages"},
		{Name: "members", Labels: []string{"state"}, Help: "the group"},
		{Name: "age_seconds", Help: "its age"},
		{Name: "temperature", Help: "which nobody has measured"},
		{Name: "broken", Help: "whose answer is none"},
	}
	return t
}

// runners stand for the real ones. They have different abilities, so that tests see refusals and advice.
var runners = []suite.Runner{
	{Name: "process", Can: local},
	{Name: "netns", Can: slices.Concat(local, suite.NetworkFaults, []suite.Ability{suite.CanOwnPorts, suite.CanRoute, suite.CanCount, suite.CanSilence})},
	{Name: "attach", Can: []suite.Ability{suite.CanBootstrap}, Why: map[suite.Ability]string{"": "because the coordinator does not start its peers"}},
	{Name: "kubernetes", Can: []suite.Ability{suite.CanBootstrap}, Why: map[suite.Ability]string{"": "because its peers run in pods"}},
	{Name: "sim", Virtual: true, Can: []suite.Ability{suite.CanKill, suite.CanCutPower, suite.CanTear, suite.CanSilence, suite.CanStall, suite.CanRestart, suite.CanAdd, suite.CanFreeze, suite.CanClock, suite.CanDisk, suite.CanFailDisk, suite.CanBootstrap, suite.CanExecute, suite.CanNode, suite.CanEnv}},
}

var local = []suite.Ability{suite.CanService, suite.CanNode, suite.CanServer, suite.CanKill, suite.CanRestart, suite.CanAdd, suite.CanFreeze, suite.CanDisk, suite.CanBootstrap, suite.CanExecute, suite.CanLog, suite.CanCommand, suite.CanEnv, suite.CanFiles, suite.CanUpgrade}

// parse parses a suite that includes no files.
func parse(file, src string) (*suite.Suite, error) {
	return suite.Parse(file, []byte(src), suite.Options{Table: table(), Runners: runners})
}

// reader returns a function that reads files from a map.
func reader(files map[string]string) func(string) ([]byte, error) {
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return func(path string) ([]byte, error) { return fs.ReadFile(fsys, filepath.ToSlash(path)) }
}
