package explore

import (
	"context"
	"fmt"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// TestRepeatWithProcesses gives each run a digit. That is the time of its failure, or 0 for a pass.
// The last digit also stands for all later runs.
func TestRepeatWithProcesses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, slots, processes string
		engine                 sim.Engine
		wantWhy, wantTopic     string
	}{
		{"the same run", "1", "1", sim.NativeMachines, "processes: true", ""},
		{"another engine", "1", "2", sim.OneProcess, "processes: false", ""},
		{"processes pass", "1", "0", sim.NativeMachines, "processes: false", record.OwnFault},
		{"processes fail later", "1", "2", sim.NativeMachines, "processes: false", record.OwnFault},
		{"a rare accident", "10", "0", sim.NativeMachines, "processes: false", record.NotDeterministic},
		{"processes disagree", "1", "223", sim.NativeMachines, "processes: false", record.NotDeterministic},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			cfg, left := config(t, nil), map[bool]string{false: tt.slots, true: tt.processes}
			cfg.Last, cfg.Spec.Engine = 1, tt.engine
			cfg.Run = func(_ context.Context, spec *sim.Spec) (*record.Run, error) {
				digits, run := left[spec.Processes], passed()
				left[spec.Processes] = digits[min(1, len(digits)-1):]
				if at := time.Duration(digits[0] - '0'); at > 0 {
					run.Steps = []record.Step{{Line: 5, Status: record.Failed, Start: at}}
					run.Steps[0].Err = fmt.Sprint("processes: ", spec.Processes)
				}
				return run, nil
			}
			found, err := Run(t.Context(), cfg)
			if err != nil || found.OK() {
				t.Fatalf("got error %v and findings %+v, want a failure", err, found)
			}
			topic := ""
			for _, g := range found.Totals.Warnings {
				topic += g.Topic
			}
			if why := found.Groups[0].Why; why != tt.wantWhy || topic != tt.wantTopic {
				t.Errorf("got the sample %q and the warning %q, want %q and %q", why, topic, tt.wantWhy, tt.wantTopic)
			}
		})
	}
}
