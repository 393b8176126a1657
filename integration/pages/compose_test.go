package pages

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
	"peerlab.example/peerlab/internal/testkit/testimage"
)

// composeReader returns a reader whose directory has ./image.tar, an image with some programs.
func composeReader(t *testing.T, programs ...string) *reader {
	t.Helper()
	if err := native.Check(); err != nil {
		t.Skip(err)
	}
	if exec.CommandContext(t.Context(), "docker", "compose", "version").Run() != nil {
		if _, err := exec.LookPath("docker-compose"); err != nil {
			t.Skip("this test needs Compose, which CI installs only with micromamba")
		}
	}
	need.Programs(t, programs...)
	adapt := strings.NewReplacer("peerlab ", program.Released(t)+" ", "1..5", "1..2")
	r := newReader(t, adapt.Replace, likeAnySeed)
	testimage.Write(t, filepath.Join(r.dir, "image.tar"), testimage.Contents{Programs: programs, WorkingDir: "/data"})
	return r
}

// TestCompose replaces the page's public images by a local archive, so that nothing is pulled.
func TestCompose(t *testing.T) {
	t.Parallel()
	const python = "/usr/bin/python3"
	need.Programs(t, python)
	r := composeReader(t)
	testimage.Write(t, filepath.Join(r.dir, "image.tar"), pythonImage(t, python))
	page := strings.ReplaceAll(testfile.Read(t, "../../docs/compose.md"), "image: ", "image: ./image.tar # ")
	r.follow(testfile.Temp(t, "compose.md", page), r.console)
	if r.commands < 5 || r.files < 3 {
		t.Errorf("found only %d commands and %d files", r.commands, r.files)
	}
}

// pythonImage returns an image with Python and the modules that the page's shop imports.
func pythonImage(t *testing.T, python string) testimage.Contents {
	t.Helper()
	const script = `import encodings.idna, hmac, http.server, json, secrets, sqlite3, sys
for m in list(sys.modules.values()): print(getattr(m, "__file__", None) or "")`
	out, err := exec.CommandContext(t.Context(), python, "-I", "-S", "-c", script).Output()
	if err != nil {
		t.Fatal(err)
	}
	image := testimage.Contents{Programs: []string{python}, Files: map[string]string{}, Env: []string{"PYTHONHOME=/usr"}}
	for file := range strings.FieldsSeq(string(out)) {
		image.Files[file] = file
	}
	return image
}

// secretProject has a secret from each source, with eight characters. Its service starts only if it
// gets them all, and is healthy only until its first restart. It and its health check print a secret.
const secretProject = `
services:
  app:
    image: ./image.tar
    env_file: app.env
    environment: [FROM_SHELL, "URL=x:${FROM_DOTENV}"]
    entrypoint: [sh, -ec, 'echo event=config url=$$URL; all=$$0$$URL$$FROM_SHELL$$FROM_FILE; [ $${#all} = 34 ]; [ ! -e a ] || >b; >a; exec sleep 9999']
    command: ${FROM_DOTENV}
    healthcheck: {test: 'echo $$URL; [ x:${FROM_DOTENV} = $$URL ] && [ ! -e b ]', interval: 1s, timeout: 1s}
`

func TestComposeKeepsSecrets(t *testing.T) {
	t.Parallel()
	need.Programs(t, "git")
	const mark = "MARKED"
	r := composeReader(t, "sh", "sleep")
	r.file("compose.yaml", secretProject)
	r.file("invalid.yaml", "services: {app: {image: ./image.tar, stop_grace_period: $FROM_DOTENV}}")
	r.file(".env", "FROM_DOTENV="+mark+"-1")
	r.file("app.env", "FROM_FILE="+mark+"-2")
	r.file(".gitignore", "*.env\n*.tar\n")
	r.file("fails.lab", "include shop.system.lab\napp healthcheck\nlab chaos kill for 2s\nlab restart app\n")
	for _, step := range []struct{ command, want string }{
		{"peerlab new --compose invalid.yaml shop", "Compose failed"},
		{"FROM_SHELL=" + mark + "-3 peerlab new --compose compose.yaml shop", "wrote shop.lab"},
		{`sed 's/^lab .*/command sicken = sh -c ">b"\napp sicken \&/' shop.lab >sick.lab && peerlab run sick.lab`, "app is not ready at the end"},
		{"peerlab run --fast -v --report run --logs logs --dump dump fails.lab", "$app_healthcheck"},
		{"peerlab explore --fast --seeds 1..2 --report search fails.lab", "written: "},
		{"peerlab explore --fast --seeds 1..2 --shard 1/2 fails.lab", "shard-1-of-2"},
		{"git init -q && git add -A && git ls-files && git grep --cached " + mark, "run.json"},
	} {
		out, _ := r.command(r.adapt(step.command)).CombinedOutput() // most of them fail
		if !bytes.Contains(out, []byte(step.want)) || bytes.Contains(out, []byte(mark)) {
			t.Fatalf("$ %s\n%s\nwant %q, and no secret", step.command, out, step.want)
		}
	}
	for _, dir := range []string{r.dir, r.state} {
		err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
			isSource := strings.HasSuffix(name, ".env") || name == "shop.private/secrets.json"
			if name == "dump" {
				return fs.SkipDir
			}
			if err == nil && e.Type().IsRegular() && strings.Contains(testfile.Read(t, dir, name), mark) != isSource {
				t.Errorf("%s: has a secret: %t", name, !isSource)
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// portProject has a server with two ports, which opens only one after a restart, and a worker that
// never listens.
const portProject = `
services:
  db:
    image: ./image.tar
    command: [sh, -c, '[ -e begun ] || { >begun; redis-server --port 6380 & }; exec redis-server']
    ports: ["1234:6379", "6380"]
  worker: {image: ./image.tar, command: sleep 9999, expose: [8000, 53/udp]}
`

func TestComposeChecksPorts(t *testing.T) {
	t.Parallel()
	r := composeReader(t, "sh", "sleep", "redis-server")
	r.file("compose.yaml", portProject)
	r.file("earlier.lab", "strict\ninclude shop.system.lab\nlab sleep 1s\n")
	const header = "edition 2\ninclude shop.system.lab\nready when up\nfor worker\nexpose none\nend\n"
	r.file("passes.lab", header+"lab restart worker\n")
	r.file("fails.lab", header+"lab restart db\n")
	for _, step := range []struct{ command, want string }{
		{"peerlab new --compose compose.yaml shop", "explore shop.lab"},
		{"peerlab run shop.lab", `"for worker", "expose none"`},
		{"peerlab run --fast earlier.lab", "PASS"},
		{"peerlab run passes.lab", "PASS"},
		{"peerlab run fails.lab", "no longer accepts connections on port 6380"},
	} {
		out, _ := r.command(r.adapt(step.command)).CombinedOutput() // some of them fail
		if !bytes.Contains(out, []byte(step.want)) {
			t.Errorf("$ %s\n%s\nwant %q", step.command, out, step.want)
		}
	}
}

// mergedProject has literals that Compose merges, and secrets inside a URL and in files. Its program
// exits with a message that has all of them.
const mergedProject = `
include: [sub/included.yaml]
services:
  base: {image: ./image.tar, profiles: ["off"], environment: {HOST: database}}
  app:
    extends: base
    profiles: !reset []
    environment: {URL: "db://app:${WORDS}@db", LONG: "${LONG}"}
    entrypoint: [sh, -c, 'until [ -e stop ]; do sleep 1; done; u=$${URL#*app:}; echo $$HOST $$LEVEL $${u%@*} $$URL $$(cat /run/secrets/* /conf); exit 1']
    secrets: [a, b]
    configs: [conf]
secrets: {a: {file: a.env}, b: {environment: TEXT}}
configs: {conf: {environment: WORDS}}
`

func TestComposeTakesSecretsByVariable(t *testing.T) {
	t.Parallel()
	r := composeReader(t, "sh", "sleep", "cat")
	r.file("compose.yaml", mergedProject)
	r.file("more.yaml", "services: {app: {environment: {LEVEL: warning}}}")
	r.file("sub/included.yaml", "services: {other: {image: ./image.tar, command: sleep 9999, environment: [BARE, ROLE=consumer]}}")
	r.file("sub/.env", "BARE=marked-bare")
	r.file(".env", "WORDS=marked-words\nTEXT='marked$one\nmarked two\n'\nLONG='marked\""+strings.Repeat("x", 300)+"'")
	r.file("a.env", "marked-file\n")
	const header = "include shop.system.lab\ncommand sh code = sh -c $code $app_LEVEL\ncommand long = sh -c 'echo $LONG'\n" +
		"command size text = sh -c 'echo ${#0}' $text\n"
	r.file("crash.lab", header+"app sh '>stop'\nlab sleep 5s\n")
	r.file("error.lab", header+"app sh 'echo $0 $(cat /conf) denied; exit 1'\n")
	r.file("assign.lab", header+"x = app long\napp size $x\nexpect app output = 307\napp long\nexpect app output = other\n")
	r.file("mix.lab", header+"workload mix at app recovery 1s for 2s\nx = long\nsize $x\nexpect long output = other\nend\n")
	for _, step := range []struct{ command, want string }{
		{"peerlab new --compose compose.yaml --compose more.yaml shop && cat shop.system.lab", "ROLE = consumer"},
		{"peerlab run --fast --report out crash.lab", "database warning $WORDS db://app:$WORDS@db $a $TEXT $WORDS"},
		{"peerlab run --fast --report out error.lab; grep failure_kind out/run.json", "warning-denied"},
		{"peerlab run --fast -v --report out assign.lab", `x = "$LONG…"`},
		{"peerlab run --fast --report out mix.lab", `→ 307`},
	} {
		out, _ := r.command(r.adapt(step.command) + "; grep -rhoE 'marked(.(words|file|one|two)|.{1,8}xxx)' out").CombinedOutput()
		if !bytes.Contains(out, []byte(step.want)) || bytes.Contains(out, []byte("marked")) {
			t.Errorf("$ %s\n%s\nwant %q, and no secret", step.command, out, step.want)
		}
	}
}
