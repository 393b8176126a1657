# Run without installing anything: go tool -modfile=tools/go.mod task --list
version: '3'

vars:
  TOOL: go tool -modfile=tools/go.mod

tasks:
  default:
    desc: List the tasks
    silent: true
    cmd: '{{.TOOL}} task --list'

  demo:
    desc: Three peers find each other, chat, and pass a suite
    cmd: go run ./cmd/peerlab run --runner process examples/first.lab

  build:
    desc: Build bin/peerlab, with the guests of the simulation in it
    cmd: tools/build

  release:
    desc: 'Build the archives of a release in bin/release; one platform: task release -- linux/amd64'
    cmd: tools/release {{.CLI_ARGS}}

  test:
    desc: Run the tests of this module; with TEST_BUILDS=1, also the slow ones and those that build a simulation
    cmd: go test ./...

  test:race:
    desc: Run all tests with the race detector, which needs a C compiler
    cmd: TEST_SLOW=1 go test -race -cpu 1 ./... # .ci/parts explains -cpu

  test:*:
    desc: Run the tests of a module in examples/, as in test:raft or test:bugs
    cmd: go test -C examples/{{index .MATCH 0}} ./...

  test:findings:
    desc: Check that the bugs in docs/findings.md are still there
    dir: findings/new
    cmd: go test ./...

  test:published:
    desc: Check the suites of findings/published, and find its cheapest bug
    dir: findings/published
    cmd: go test .

  test:functions:
    desc: Run the tests of functions/, a module of its own too
    dir: functions
    cmd: go test ./...

  test:integration:
    desc: Run the slow tests in integration/, which need Chromium, serf or all suites; downloads what they need
    dir: integration
    cmd: go test -p 1 -count=1 ./... {{.CLI_ARGS}}

  test:netem:
    desc: Run the tests of netem in a kernel of its own, for machines whose kernel lacks it (Linux; user-mode-linux of Debian)
    platforms: [linux]
    cmds:
      - cd internal/system/kernel && ../../../integration/netns/testdata/uml.sh -test.v -test.run 'TestPaths/netem|TestNetem' {{.CLI_ARGS}}
      - cd integration/netns && testdata/uml.sh -test.v -test.run '^TestSame(Numbers|RoundTrip)$/^kernel$' {{.CLI_ARGS}}

  bench:
    desc: 'Run all benchmarks; one package: task bench -- ./internal/network'
    cmd: go test -run '^$' -bench . -benchmem {{.CLI_ARGS | default "./..."}}

  bench:bugs:
    desc: 'Search for the bugs in examples/bugs; some of them: task bench:bugs -- --fast lease vote'
    dir: examples/bugs
    cmd: go run ./benchmark {{.CLI_ARGS}}

  bench:published:
    desc: 'Search for the bugs in findings/published; some of them: task bench:published -- etcd-14370'
    dir: findings/published
    cmd: go run . {{.CLI_ARGS}}

  generate:
    desc: Write generated code, HELP.md, the tables in docs/ and the grammar in editor/ anew
    cmds:
      - '{{.TOOL}} buf format -w'
      - '{{.TOOL}} buf generate'
      - go test ./app/eval ./internal/command ./internal/cli ./internal/cli/coordinator ./internal/testcoord/suite ./internal/sim/native -run IsUpToDate -update

  pictures:
    desc: Take the pictures of the README again, from real runs; needs Chromium
    cmd: tools/pictures

  lint:
    desc: Check style, protobuf compatibility and the linters' rules
    cmds:
      - task: lint:proto
      - task: lint:go

  lint:proto:
    desc: Check the .proto files, and that they break no client of main
    cmds:
      - '{{.TOOL}} buf lint'
      - '{{.TOOL}} buf format --diff --exit-code'
      - tools/buf-breaking

  lint:go:
    desc: Check the Go code
    cmd: go tool -modfile=tools/lint/go.mod golangci-lint run

  tidy:
    desc: Tidy the mod files of all modules
    cmd: for mod in $(git ls-files -- go.mod '*/go.mod' ':!*/testdata/*'); do go mod tidy -C "$(dirname "$mod")"; done

  ci:
    desc: 'What CI checks for each change; fewer or more parts: task ci -- quick, task ci -- all'
    cmd: .ci/run {{.CLI_ARGS}}
