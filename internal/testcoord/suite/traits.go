package suite

// Traits say what a step is. Its kind and its parser set them.
type Traits uint16

// The traits of steps and blocks.
const (
	UsesPeers   Traits = 1 << iota // it fails if its peers are away, so it takes turns with chaos
	SparesPeers                    // it leaves its peers in a state that a restart or another fault would change
	OnlyWaits                      // it mainly lets time pass, so faults between steps may begin during it
	ChangesLab                     // it belongs to the steps that break and repair the lab
	Waits                          // it waits for other steps
	OfRouters                      // its peers must have routers
	SendsLoad                      // it is a workload
	ReadsLab                       // it judges only what the lab counts or reads, so it asks nothing of its peers
	NeverFails                     // it only records whether something was true
	Heading                        // it begins a section, and does nothing

	HasBody     // it begins a block
	Repeats     // its block has rounds
	Concurrent  // the lines of its block run at the same time
	ListsFaults // the lines of its block are timed faults, and no steps
	RunsLast    // its block runs at the end of the run
)

// Is reports whether the step has any of these traits.
func (s *Step) Is(t Traits) bool { return s.traits&t != 0 }
