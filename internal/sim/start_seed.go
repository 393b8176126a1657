package sim

// Starting unmodified programs often costs more than the rest of a run. So a group of consecutive
// seeds has the same run until all peers are ready, and a worker can copy that moment. The run of a
// seed is the same with and without a copy.

// seedsPerSharedStart is small, because the seeds of a group also share the random state of their
// programs. A bug that depends on it gets only one try in each group.
const seedsPerSharedStart = 4

// MaxCheckpointPeers is the number of peers up to which a worker keeps a copy of their start,
// because each needs about 30 MB.
const MaxCheckpointPeers = 20

// SeedsPerStart returns how many consecutive seeds have the same start.
func (s *Spec) SeedsPerStart() uint64 {
	if s.SharesStarts {
		return seedsPerSharedStart
	}
	return 1
}

// StartSeed returns the first seed in the group of a seed. It determines the run until all peers
// are ready.
func (s *Spec) StartSeed(seed uint64) uint64 { return seed - (max(seed, 1)-1)%s.SeedsPerStart() }
