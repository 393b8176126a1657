package membership

import "sync"

// maxQueuedJobs is the number of waiting jobs at which the peer drops broadcasts from other
// members, and writes fail with ErrBusy.
const maxQueuedJobs = 4096

// jobQueue is an unbounded FIFO queue of functions. memberlist's callbacks must not block, so they
// put their work here. One goroutine does it in order, and is the only one to change the peer's
// table of members.
type jobQueue struct {
	ready chan struct{} // has an item after put

	mu   sync.Mutex
	jobs []func() // guarded by mu
}

func newJobQueue() *jobQueue { return &jobQueue{ready: make(chan struct{}, 1)} }

// put adds a job. It never blocks.
func (q *jobQueue) put(job func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.jobs = append(q.jobs, job)
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// take returns all jobs and empties the queue.
func (q *jobQueue) take() []func() {
	q.mu.Lock()
	defer q.mu.Unlock()
	jobs := q.jobs
	q.jobs = nil
	return jobs
}

func (q *jobQueue) full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.jobs) >= maxQueuedJobs
}
