// Package kubernetes runs suites in the pods of a real cluster with one node.
package kubernetes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/sandbox"
)

// patience limits each wait.
const patience = 4 * time.Minute

// A subtest has a namespace of its own, which admits only pods that meet a Pod Security Standard.
type subtest struct {
	name, standard string
	run            func(t *testing.T, c *sandbox.Cluster, namespace string)
}

// subtests lists the slowest first.
func subtests(t *testing.T, c *sandbox.Cluster) []subtest {
	return slices.Concat(matrixSubtests(t, c), exampleSubtests(c), []subtest{
		{"deploy-service", "restricted", deployService},
		{"deploy-bootstrap", "restricted", deployBootstrap},
		{"deploy-coordinator", "restricted", deployCoordinator},
		{"chaos", "restricted", tidy(chaos)},
		{"parallel", "restricted", tidy(parallel)},
		{"explore", "restricted", tidy(explore)},
		{"forbidden", "restricted", tidy(forbidden)},
		{"unscheduled", "restricted", tidy(unscheduled)},
		{"missing-image", "restricted", tidy(missingImage)},
		{"quota", "restricted", tidy(quota)},
		{"refused-rights", "baseline", tidy(refusedRights)},
		{"ends-early", "restricted", tidy(endsEarly)},
		{"killed-pod", "restricted", tidy(killedPod)},
		{"deleted-pod", "restricted", tidy(deletedPod)},
		{"interrupted", "restricted", tidy(interrupted)},
		{"killed", "restricted", tidy(killed)},
	})
}

// TestKubernetes runs all subtests of the runner in one cluster.
func TestKubernetes(t *testing.T) {
	c := sandbox.Kubernetes(t)
	runSubtests(t, c, 5, subtests(t, c))
	runSubtests(t, c, 1, []subtest{{"search", "restricted", tidy(search)}}) // its pods ask for all CPUs
}

// runSubtests runs some subtests at once. That may be more than t.Parallel allows on a small machine,
// because they mostly wait.
func runSubtests(t *testing.T, c *sandbox.Cluster, atOnce int, all []subtest) {
	turns := make(chan struct{}, atOnce)
	var running sync.WaitGroup
	for _, s := range all {
		turns <- struct{}{}
		running.Go(func() {
			defer func() { <-turns }()
			t.Run(s.name, func(t *testing.T) { s.run(t, c, c.Namespace(t, s.name, s.standard)) })
		})
	}
	running.Wait()
}

// tidy makes a subtest check that its runs leave nothing in the namespace.
func tidy(run func(*testing.T, *sandbox.Cluster, string)) func(*testing.T, *sandbox.Cluster, string) {
	return func(t *testing.T, c *sandbox.Cluster, namespace string) {
		run(t, c, namespace)
		eventually(t, "the end of all runs", func() error {
			left := c.Kubectl(t, "get", "jobs,pods,secrets,configmaps", "-n", namespace, "-o", "name")
			if left = strings.Replace(left, "configmap/kube-root-ca.crt\n", "", 1); left != "" {
				return fmt.Errorf("left in the namespace: %s", left)
			}
			return nil
		})
	}
}

// eventually waits until f returns nil.
func eventually(t *testing.T, what string, f func() error) {
	t.Helper()
	tick := time.NewTicker(time.Second) // f often runs kubectl
	defer tick.Stop()
	for begin := time.Now(); ; <-tick.C {
		err := f()
		if err == nil {
			return
		}
		if time.Since(begin) > patience {
			t.Fatalf("waited %s for %s: %v", patience, what, err)
		}
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

// edit replaces parts of a text. Each pair is an old part and its replacement.
func edit(t *testing.T, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("there is no %q to replace", pairs[i])
		}
		text = strings.Replace(text, pairs[i], pairs[i+1], 1)
	}
	return text
}
