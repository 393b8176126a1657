# Runs the parts of .ci/run side by side, and the README's commands on each system.
# At night and for a release, it runs those of ".ci/run all".
name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '43 1 * * *'
  workflow_call: # before a release

permissions:
  contents: read

# A newer push to the same pull request makes the older run pointless.
concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  TIER: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && 'all' || 'short' }}

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "parts=$(.ci/run list $TIER | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  # GitHub's machines lack cgroup v1, so the tests of Docker and Kubernetes are skipped here.
  # Each skipped test becomes a warning on the page of the run.
  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    # .ci/install needs root and Debian's packages. Tests make network namespaces, and --init ends their orphans.
    container:
      image: debian:trixie
      options: --privileged --init
    steps:
      # Without git, the checkout fetches no history.
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # some checks compare with earlier commits
          persist-credentials: false
      # The directory belongs to a user of the host.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: tools/go.mod # the tools need a newer Go than the other modules
          cache-dependency-path: '**/go.sum'
      - run: .ci/run ${{ env.TIER == 'short' && 'short' || '' }} ${{ matrix.part }}

  # Like a user's job, this one runs as an ordinary user, outside a container.
  readme:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      # setup-go forbids other toolchains, but simulations need one if the stable Go is not supported yet.
      - run: echo GOTOOLCHAIN=auto >>"$GITHUB_ENV"
        shell: bash
      - run: go run ./cmd/peerlab run --runner process examples/chaos.lab
      - run: go test ./...
        env:
          TEST_SLOW: '1'
      # Ubuntu restricts ptrace, which the search in Redis needs. A skipped search fails the step.
      - name: Follow the rest of the README
        if: matrix.system == 'ubuntu-latest'
        shell: bash # with pipefail
        working-directory: integration
        run: |
          sudo apt-get update -q
          sudo apt-get install -q -y --no-install-recommends redis-server
          go test -v -count=1 -timeout 30m -run '^TestReadme$' ./pages | tee "$RUNNER_TEMP/readme.log"
          grep -q 'PASS: TestReadme/Redis' "$RUNNER_TEMP/readme.log"

  # An early warning: the simulations edit Go's standard library, which each version changes.
  # A failure here does not fail the run.
  next-go:
    if: github.event_name == 'schedule'
    continue-on-error: true
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - run: sudo apt-get update -q && sudo apt-get install -q -y --no-install-recommends redis-server
      - run: .ci/next-go
