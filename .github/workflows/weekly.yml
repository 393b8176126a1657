# Property tests have fixed seeds, so that CI never fails by chance. This job draws new ones.
name: weekly

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      RAPID_SEED: '0'
      TEST_BUILDS: '1'
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
      - run: go test -count=1 ./...
      - run: go test -C examples/counter -count=1 ./...
      - run: go test -C integration -count=1 ./etcd
