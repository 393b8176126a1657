#!/bin/sh -e
# Records what Compose prints for the projects here. Afterwards, run "go test -update".
cd "$(dirname "$0")"
config() { docker-compose --env-file variables -f "$name.yaml" config --format json "$@" | jq -c . | sed "s|$PWD|PROJECT|g"; }
for name in whole gaps; do
    config >"$name.json"
    config --no-interpolate --no-env-resolution --no-path-resolution >"$name.written.json"
done
