package suite

// Traits is a set of flags that classify a step, so that other code need not know each type of
// step. Most come from the step's keyword, and its parser may add more. "between steps" is the
// option that injects random faults while the other steps of a suite run.
type Traits uint16

// The traits of steps and blocks.
const (
	UsesPeers   Traits = 1 << iota // the step fails if its peers are down, so chaos avoids them meanwhile
	SparesPeers                    // a restart or fault would undo the step, so "between steps" spares its peers
	OnlyWaits                      // the step mostly waits, so faults between steps can start during it
	ChangesLab                     // the step injects or heals faults, or is another "lab" line
	Waits                          // it waits for other steps
	OfRouters                      // its peers must have routers
	SendsLoad                      // it is a workload
	ReadsLab                       // the step only checks metrics that peerlab samples, and sends no command
	NeverFails                     // it only records whether something was true
	Heading                        // it begins a section, and does nothing

	HasBody       // it begins a block
	Repeats       // its block is a loop
	Concurrent    // the lines of its block run at the same time
	ListsFaults   // the lines of its block are timed faults, not steps
	ListsRequests // the lines of its block are the requests of a workload, not steps
	RunsLast      // its block runs at the end of the run
)

// Is reports whether the step has any of these traits.
func (s *Step) Is(t Traits) bool { return s.traits&t != 0 }
