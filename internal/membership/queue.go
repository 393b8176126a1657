package membership

import "sync"

// jobsMost is the number of waiting jobs at which the peer drops broadcasts from other members, and
// writes fail with ErrBusy.
const jobsMost = 4096

// queue holds jobs for the goroutine that owns the view, in order.
type queue struct {
	ready chan struct{} // has an item after put

	mu   sync.Mutex
	jobs []func() // guarded by mu
}

func newQueue() *queue { return &queue{ready: make(chan struct{}, 1)} }

// put adds a job. It never blocks.
func (q *queue) put(job func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.jobs = append(q.jobs, job)
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// take returns all jobs and empties the queue.
func (q *queue) take() []func() {
	q.mu.Lock()
	defer q.mu.Unlock()
	jobs := q.jobs
	q.jobs = nil
	return jobs
}

func (q *queue) full() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.jobs) >= jobsMost
}
