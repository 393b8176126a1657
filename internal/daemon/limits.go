package daemon

import (
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"
	"google.golang.org/protobuf/types/known/durationpb"
)

// The names of the limits and of their settings.
const (
	limitRequestBytes = "max-request-bytes"
	limitRate         = "max-rate"
	limitTotalRate    = "max-total-rate"
	limitWatches      = "max-watches"
)

// Limits are the limits for callers of a server. Zero means no limit, but gRPC refuses messages
// above 4 MiB. A call beyond a limit fails with RESOURCE_EXHAUSTED and the name of the limit, and
// our clients do not retry it. For health checks, only the size is limited.
type Limits struct {
	// MaxRequestBytes is the size of the largest request.
	MaxRequestBytes int
	// MaxRate is the number of calls per second from one address, and also how many of them
	// may come at once. All IPv6 addresses of a /64 network count as one client.
	MaxRate int
	// MaxTotalRate is the same for all clients together.
	MaxTotalRate int
	// MaxWatches is the number of open streams. A client with n open streams can open another only
	// if more than n are free. So a single client gets only half of all streams.
	MaxWatches int
}

// hardBytes is the size above which gRPC refuses messages without reading them. It is above
// MaxRequestBytes, so that most callers get the error that names the limit.
func (l Limits) hardBytes() int {
	if l.MaxRequestBytes == 0 {
		return 4 << 20
	}
	return max(1<<20, 4*l.MaxRequestBytes)
}

// limiter enforces limits. It is safe for concurrent use.
type limiter struct {
	limits Limits
	total  *rate.Limiter      // the rate of all clients together
	hit    func(limit string) // called with the name of each limit that rejects a call

	mu      sync.Mutex
	clients map[string]*rate.Limiter // guarded by mu
	open    int                      // guarded by mu; the number of open streams ("watches")
	watches map[string]int           // guarded by mu; open watches by client
}

func newLimiter(l Limits, hit func(limit string)) *limiter {
	return &limiter{limits: l, total: perSecond(l.MaxTotalRate), hit: hit, clients: map[string]*rate.Limiter{}, watches: map[string]int{}}
}

func perSecond(calls int) *rate.Limiter { return rate.NewLimiter(rate.Limit(calls), calls) }

// call counts one call. A call above the client's own rate does not count towards the total rate.
func (l *limiter) call(client string) error {
	if l.limits.MaxRate > 0 {
		if wait := take(l.rateOf(client)); wait > 0 {
			return l.exceeded(limitRate, wait, fmt.Sprintf("%s made more than %d calls a second", client, l.limits.MaxRate))
		}
	}
	if l.limits.MaxTotalRate > 0 {
		if wait := take(l.total); wait > 0 {
			return l.exceeded(limitTotalRate, wait, fmt.Sprintf("there are more than %d calls a second", l.limits.MaxTotalRate))
		}
	}
	return nil
}

// take counts one call against a rate. It returns 0, or how long to wait if the rate is exceeded.
func take(r *rate.Limiter) time.Duration {
	reserved := r.Reserve()
	wait := reserved.Delay()
	if wait > 0 {
		reserved.Cancel()
	}
	return wait
}

// watch counts a stream of a client until done is called.
func (l *limiter) watch(client string) (done func(), err error) {
	limit := l.limits.MaxWatches
	if limit == 0 {
		return func() {}, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch free, clientOpen := limit-l.open, l.watches[client]; {
	case free <= 0:
		return nil, l.exceeded(limitWatches, noRetryHint, fmt.Sprintf("%d watches are open", limit))
	case clientOpen >= free:
		text := fmt.Sprintf("%s has %d watches open, and the last %d are reserved for other clients", client, clientOpen, free)
		return nil, l.exceeded(limitWatches, noRetryHint, text)
	}
	l.open++
	l.watches[client]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.open--
		l.watches[client]--
		if l.watches[client] == 0 {
			delete(l.watches, client)
		}
	}, nil
}

// size returns an error if the request message m is larger than MaxRequestBytes.
func (l *limiter) size(m any) error {
	most := l.limits.MaxRequestBytes
	if message, ok := m.(proto.Message); ok && most > 0 && proto.Size(message) > most {
		return l.exceeded(limitRequestBytes, noRetryHint, fmt.Sprintf("the request has more than %d bytes", most))
	}
	return nil
}

// noRetryHint is the wait for a limit at which the server cannot tell when a retry would succeed.
const noRetryHint = 0

func (l *limiter) exceeded(limit string, wait time.Duration, text string) error {
	l.hit(limit)
	return Exceeded(limit, wait, text)
}

// Exceeded returns the error of a call beyond a limit. The text names the limit for people, and a
// google.rpc.QuotaFailure names it for programs. A wait above 0 is added as google.rpc.RetryInfo.
func Exceeded(limit string, wait time.Duration, text string) error {
	st := status.Newf(codes.ResourceExhausted, "%s: the limit is set by --%s", text, limit)
	details := []protoadapt.MessageV1{&errdetails.QuotaFailure{
		Violations: []*errdetails.QuotaFailure_Violation{{Subject: limit, Description: text}},
	}}
	if wait > 0 {
		details = append(details, &errdetails.RetryInfo{RetryDelay: durationpb.New(wait)})
	}
	if detailed, err := st.WithDetails(details...); err == nil {
		st = detailed
	}
	return st.Err()
}

// RetryAfter returns the wait of an error from Exceeded, or 0.
func RetryAfter(err error) time.Duration {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok {
			return info.GetRetryDelay().AsDuration()
		}
	}
	return 0
}

// maxClients is the maximum number of stored client rates. They take about 1 MB. When another
// client calls, all rates are cleared. So a sender with more addresses is limited only by the total
// rate.
const maxClients = 10_000

func (l *limiter) rateOf(client string) *rate.Limiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.clients[client]
	if r == nil {
		if len(l.clients) == maxClients {
			clear(l.clients)
		}
		r = perSecond(l.limits.MaxRate)
		l.clients[client] = r
	}
	return r
}
