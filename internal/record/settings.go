package record

import (
	"maps"
	"slices"
	"strings"
)

// Settings are the choices, besides suite, runner and seed, on which a result is based.
type Settings struct {
	// Mode is "default" or "fast" for a simulation, and Latency is the delay of its network. Both
	// are empty for other runs.
	Mode    string `json:"mode,omitempty"`
	Latency string `json:"latency,omitempty"`
	// Engine is NativeMachines or WebAssembly if --fast has chosen simulated machines. Otherwise it
	// is empty.
	Engine string `json:"engine,omitempty"`
	// Rebuilt and Unmodified are set with NativeMachines. They list the programs of the suite that
	// were compiled again for the simulation, and those that ran as they are.
	Rebuilt    []string `json:"rebuilt,omitempty"`
	Unmodified []string `json:"unmodified,omitempty"`
	// Images has the digest of each simulated image's configuration, by its name in the suite.
	Images map[string]string `json:"images,omitempty"`
	// Deterministic is set if the simulation can reproduce a seed.
	Deterministic bool `json:"deterministic,omitempty"`
	// Verify is set with --verify, and Race if the peers run with the race detector.
	Verify bool `json:"verify,omitempty"`
	Race   bool `json:"race,omitempty"`
	// Params has the values of the suite's parameters, including defaults.
	Params map[string]string `json:"params,omitempty"`
}

// NativeMachines is the Engine of a suite that needs simulated machines in the mode "fast". Its
// programs then run as native processes.
const NativeMachines = "native machines"

// WebAssembly is the Engine of such a suite on a computer without native machines. The run is the
// same as without --fast, so its mode is "default".
const WebAssembly = "WebAssembly"

// NotDeterministic is the topic of a warning that clears Settings.Deterministic for its run.
const NotDeterministic = "determinism"

// OwnFault is the topic of a warning about a bug in peerlab itself.
const OwnFault = "peerlab"

// Setting is a setting as people read it.
type Setting struct{ Name, Value string }

// OfEngine returns the settings that say how the programs have run: which were rebuilt, which extra
// checks were enabled, and the engine. It omits empty ones.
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
	for _, name := range slices.Sorted(maps.Keys(s.Images)) {
		all = append(all, Setting{"image " + name, s.Images[name]})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Params)) {
		all = append(all, Setting{"param " + name, s.Params[name]})
	}
	return all
}
