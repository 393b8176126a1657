package kubernetes

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

func TestSituation(t *testing.T) {
	t.Parallel()
	// peer returns the status of a pod. The pod also has a sidecar that has ended, because some
	// clusters add one.
	peer := func(phase, state string) string {
		return `"phase":"` + phase + `","containerStatuses":[{"name":"mesh","state":{"terminated":{"exitCode":7}}},{"name":"peer","state":{` + state + `}}]`
	}
	tests := map[string]struct {
		status string
		want   podCondition
	}{
		"new":      {``, podCondition{}},
		"creating": {peer("Pending", `"waiting":{"reason":"ContainerCreating"}`), podCondition{}},
		"running":  {peer("Running", `"running":{}`), podCondition{}},
		"no image": {
			peer("Pending", `"waiting":{"reason":"ErrImagePull","message":"not\n found"}`),
			podCondition{problem: "ErrImagePull", text: "container failed to start: ErrImagePull: not found"},
		},
		"no image after several attempts": {
			peer("Pending", `"waiting":{"reason":"ImagePullBackOff","message":"Back-off"}`),
			podCondition{problem: "ErrImagePull", text: "container failed to start: ImagePullBackOff: Back-off"},
		},
		"no node": {
			`"phase":"Pending","conditions":[{"type":"Ready","status":"False"},{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes"}]`,
			podCondition{problem: "Unschedulable", text: "pod is not scheduled: Unschedulable: 0/3 nodes"},
		},
		"ended":  {peer("Succeeded", `"terminated":{"exitCode":0,"reason":"Completed"}`), podCondition{"Completed", "pod terminated with exit code 0", true}},
		"failed": {peer("Failed", `"terminated":{"exitCode":3,"reason":"Error"}`), podCondition{"Error", "pod terminated with exit code 3", true}},
		"no memory": {
			peer("Failed", `"terminated":{"exitCode":137,"reason":"OOMKilled"}`),
			podCondition{"OOMKilled", "pod terminated with exit code 137 (OOMKilled)", true},
		},
		"evicted": {
			`"reason":"Evicted","message":"low on memory",` + peer("Failed", `"terminated":{"exitCode":137,"reason":"Error"}`),
			podCondition{"Evicted", "pod terminated with exit code 137 (Evicted): low on memory", true},
		},
		"no image of peerlab": {
			`"initContainerStatuses":[{"name":"supervisor","state":{"waiting":{"reason":"ErrImagePull"}}}],` +
				peer("Pending", `"waiting":{"reason":"PodInitializing"}`),
			podCondition{problem: "ErrImagePull", text: "container failed to start: ErrImagePull"},
		},
		"init container failed": {
			`"initContainerStatuses":[{"name":"supervisor","state":{"terminated":{"exitCode":2,"reason":"Error"}}}],` +
				peer("Failed", `"waiting":{"reason":"PodInitializing"}`),
			podCondition{"Error", "pod terminated with exit code 2 in the init container supervisor", true},
		},
		"node lost": {
			`"phase":"Failed","reason":"NodeLost","message":"the node is gone"`,
			podCondition{"NodeLost", "pod terminated: NodeLost: the node is gone", true},
		},
	}
	for name, test := range tests {
		var p pod
		if err := json.Unmarshal([]byte(`{"status":{`+test.status+`}}`), &p); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if diff := cmp.Diff(test.want, p.condition(), cmp.AllowUnexported(podCondition{})); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
	}
}

// TestExplained checks that long messages are cut between characters.
func TestExplained(t *testing.T) {
	t.Parallel()
	got := withClusterMessage("text", strings.Repeat("ö\n", 1000))
	if len(got) > 420 || !utf8.ValidString(got) || strings.Contains(got, "\n") || !strings.HasSuffix(got, "…") {
		t.Errorf("got %d bytes, want one line of at most 420 bytes that ends with …: %q", len(got), got)
	}
}
