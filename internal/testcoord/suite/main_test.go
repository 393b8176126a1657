package suite

import (
	"context"
	"flag"
	"io/fs"
	"path/filepath"
	"slices"
	"testing/fstest"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

var update = flag.Bool("update", false, "write the golden files of testdata")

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
var runners = []Runner{
	{Name: "process", Can: local},
	{Name: "netns", Can: slices.Concat(local, NetworkFaults, []Ability{CanOwnPorts, CanRoute, CanCount, CanSilence})},
	{Name: "attach", Can: []Ability{CanBootstrap}, Why: map[Ability]string{"": "because the coordinator does not start its peers"}},
	{Name: "kubernetes", Can: []Ability{CanBootstrap}, Why: map[Ability]string{"": "because its peers run in pods"}},
	{Name: "sim", Virtual: true, Can: []Ability{CanKill, CanCutPower, CanTear, CanSilence, CanStall, CanRestart, CanAdd, CanFreeze, CanClock, CanDisk, CanFailDisk, CanBootstrap, CanExecute, CanNode, CanEnv}},
}

var local = []Ability{CanService, CanNode, CanServer, CanKill, CanRestart, CanAdd, CanFreeze, CanDisk, CanBootstrap, CanExecute, CanLog, CanCommand, CanEnv, CanFiles, CanUpgrade}

// parse parses a suite that includes no files.
func parse(file, src string) (*Suite, error) {
	return Parse(file, []byte(src), Options{Table: table(), Runners: runners})
}

// reader returns a function that reads files from a map.
func reader(files map[string]string) func(string) ([]byte, error) {
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return func(path string) ([]byte, error) { return fs.ReadFile(fsys, filepath.ToSlash(path)) }
}
