package record

import (
	"maps"
	"slices"
	"strings"
)

// Settings are the choices, besides suite, runner and seed, on which a result is based.
type Settings struct {
	// Mode is "default" or "fast" for a simulation, and otherwise empty, as is Latency.
	Mode    string `json:"mode,omitempty"`
	Latency string `json:"latency,omitempty"`
	// Engine is NativeMachines, or empty for the usual engine of the mode.
	Engine string `json:"engine,omitempty"`
	// Rebuilt and Unmodified are the programs of the suite, by how NativeMachines have run them.
	Rebuilt    []string `json:"rebuilt,omitempty"`
	Unmodified []string `json:"unmodified,omitempty"`
	// Deterministic is set if the simulation can reproduce a seed.
	Deterministic bool `json:"deterministic,omitempty"`
	// Verify is set with --verify, and Race if the peers run with the race detector.
	Verify bool `json:"verify,omitempty"`
	Race   bool `json:"race,omitempty"`
	// Params has the values of the suite's parameters, including defaults.
	Params map[string]string `json:"params,omitempty"`
}

// NativeMachines is Settings.Engine for a suite that needs machines in the mode "fast".
const NativeMachines = "native machines"

// NotDeterministic is the topic of a warning that clears Settings.Deterministic for its run.
const NotDeterministic = "determinism"

// OwnFault is the topic of a warning that shows a bug in peerlab.
const OwnFault = "peerlab"

// Setting is a setting as people read it.
type Setting struct{ Name, Value string }

// OfEngine returns how the programs have run, the further checks, and the engine if the suite has chosen one.
func (s Settings) OfEngine() []Setting {
	var checks []string
	if s.Verify {
		checks = append(checks, "--verify")
	}
	if s.Race {
		checks = append(checks, "-race")
	}
	all := []Setting{
		{"rebuilt", strings.Join(s.Rebuilt, ", ")}, {"unmodified", strings.Join(s.Unmodified, ", ")},
		{"enabled", strings.Join(checks, ", ")}, {"engine", s.Engine},
	}
	return slices.DeleteFunc(all, func(s Setting) bool { return s.Value == "" })
}

// List returns the settings for a page or a report.
func (s Settings) List() (all []Setting) {
	if mode := s.Mode; mode != "" {
		if !s.Deterministic {
			mode += ", not deterministic"
		}
		all = []Setting{{"mode", mode}, {"latency", s.Latency}}
	}
	if all = append(all, s.OfEngine()...); s.Engine == "" && s.Mode == "fast" {
		all = append(all, Setting{"limits", "shared package variables, no power loss"})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Params)) {
		all = append(all, Setting{"param " + name, s.Params[name]})
	}
	return all
}
