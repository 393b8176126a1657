package kubernetes

import (
	"errors"
	"testing"
)

// TestErrors checks that errors have the messages of kubectl, without its log lines and hints on
// usage.
func TestErrors(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		said, want  string
		unreachable bool
	}{
		"forbidden": {
			`Error from server (Forbidden): error when creating "STDIN": jobs.batch is forbidden: User "stranger" cannot create resource "jobs"`,
			`kubectl create: Error from server (Forbidden): error when creating "STDIN": jobs.batch is forbidden: User "stranger" cannot create resource "jobs"`,
			false,
		},
		"no such context": {
			"Error in configuration: context was not found for specified context: other\n",
			"kubectl create: Error in configuration: context was not found for specified context: other",
			false,
		},
		"kubectl is too old": {"Error: unknown flag: --output\nSee 'kubectl create --help' for usage.\n", "kubectl create: unknown flag: --output", false},
		"no cluster": {
			`E1218 17:02:11.123456    4242 memcache.go:265] "Unhandled Error" err="couldn't get current server API group list"` + "\n" +
				"The connection to the server localhost:8080 was refused - did you specify the right host or port?\n",
			"cannot reach the cluster: kubectl create: The connection to the server localhost:8080 was refused - did you specify the right host or port?",
			true,
		},
		"no cluster while checking the manifest": {
			`error: error validating "STDIN": error validating data: failed to download openapi: Get "http://localhost:8080/openapi/v2?timeout=32s": ` +
				"dial tcp 127.0.0.1:8080: connect: connection refused; if you choose to ignore these errors, turn validation off with --validate=false\n",
			`cannot reach the cluster: kubectl create: error validating "STDIN": error validating data: failed to download openapi: ` +
				`Get "http://localhost:8080/openapi/v2?timeout=32s": dial tcp 127.0.0.1:8080: connect: connection refused`,
			true,
		},
		"server is unavailable": {
			"Error from server (ServiceUnavailable): the server is currently unable to handle the request",
			"cannot reach the cluster: kubectl create: Error from server (ServiceUnavailable): the server is currently unable to handle the request",
			true,
		},
		"kubectl prints nothing": {"", "kubectl create: exit status 1", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := recorded(t, map[string]string{"create.err": test.said})
			_, err := createJob(t.Context(), c, parse(t, DefaultManifest), &manifestValues{Peers: []string{"alice"}})
			if err == nil || err.Error() != test.want || errors.Is(err, errUnreachable) != test.unreachable {
				t.Errorf("got  %v\nwant %s\nwant errUnreachable: %t", err, test.want, test.unreachable)
			}
		})
	}
}
