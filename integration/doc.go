// Package integration has the slow tests of peerlab, which need a browser, an etcd server, serf,
// Kubernetes, network namespaces or much time. It is a separate module, so that the main module does
// not depend on these programs. README.md describes each directory. To include all tests, run as root:
//
//	cd integration && go test -p 1 ./...
package integration
