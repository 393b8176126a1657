package metrics

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	vm "github.com/VictoriaMetrics/metrics"
	"google.golang.org/grpc/codes"

	"peerlab.example/peerlab/internal/daemon"
)

// help describes the metrics.
var help = map[string]string{
	"peerlab_build_info":                    "always 1; the labels describe the build",
	"peerlab_healthy":                       "1 while the store is writable, else 0",
	"peerlab_grpc_requests_total":           "completed calls and streams, HTTP/JSON included",
	"peerlab_grpc_request_seconds":          "call duration, excluding streams",
	"peerlab_grpc_streams_open":             "open streams",
	"peerlab_limit_hits_total":              "calls rejected by a limit",
	"peerlab_bootstrap_store_seconds":       "duration of store calls",
	"peerlab_bootstrap_store_retries_total": "writes retried after a conflict",
	"peerlab_bootstrap_leases_ended_total":  "entries dropped because they were not renewed",
	"peerlab_bootstrap_sweeps_total":        "sweeps of all groups for expired leases",
	"peerlab_bootstrap_groups":              "groups in the store",
	"peerlab_bootstrap_peers":               "total roster entries",
	"peerlab_bootstrap_roster_peers":        "roster entries per group; groups without their own series are summed as (other)",
}

// bounds are the upper bounds of the buckets in seconds. They range from a call that is answered
// from memory, through an fsync, to the deadline of clients.
var bounds = []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5}

// Metrics are the numbers of one service. They are safe for concurrent use.
type Metrics struct {
	set     *vm.Set
	rosters atomic.Pointer[vm.Set] // replaced by each sweep

	mu    sync.Mutex
	shown map[string]bool // guarded by mu; groups with their own series
}

// New returns metrics that are all zero.
func New() *Metrics {
	vm.ExposeMetadata(true)
	m := &Metrics{set: vm.NewSet(), shown: map[string]bool{}}
	m.SetHealthy(false)
	for _, name := range []string{"store_retries", "leases_ended", "sweeps"} { // always shown
		m.set.GetOrCreateCounter("peerlab_bootstrap_" + name + "_total")
	}
	m.setRosters(nil)
	v := daemon.Version("", "")
	m.gauge("peerlab_build_info{go_version=%q,revision=%q,version=%q}",
		v.GetGoVersion(), v.GetRevision(), v.GetVersion()).Set(1)
	return m
}

func (m *Metrics) count(n int, series string, labels ...any) {
	m.set.GetOrCreateCounter(fmt.Sprintf(series, labels...)).Add(n)
}

func (m *Metrics) gauge(series string, labels ...any) *vm.Gauge {
	return m.set.GetOrCreateGauge(fmt.Sprintf(series, labels...), nil)
}

func (m *Metrics) observe(took time.Duration, series string, labels ...any) {
	m.set.GetOrCreatePrometheusHistogramExt(fmt.Sprintf(series, labels...), bounds).Update(took.Seconds())
}

// Handler answers in the text format of Prometheus.
func (m *Metrics) Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var out bytes.Buffer
		m.set.WritePrometheus(&out)
		m.rosters.Load().WritePrometheus(&out)
		vm.WriteProcessMetrics(&out)
		vm.WriteFDMetrics(&out)
		text := out.String()
		for name, about := range help {
			text = strings.Replace(text, "# HELP "+name+"\n", "# HELP "+name+" "+about+"\n", 1)
		}
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		_, _ = w.Write([]byte(text)) // the client may be gone
	})
}

// SetHealthy sets whether the store can make changes.
func (m *Metrics) SetHealthy(ok bool) {
	value := 0.0
	if ok {
		value = 1
	}
	m.gauge("peerlab_healthy").Set(value)
}

// CallEnded implements daemon.Observer.
func (m *Metrics) CallEnded(method string, code codes.Code, took time.Duration) {
	m.ended(method, code)
	m.observe(took, "peerlab_grpc_request_seconds{method=%q}", method)
}

// ended counts a call or a stream. Codes that a handler invents count as Unknown, so that they do
// not add series.
func (m *Metrics) ended(method string, code codes.Code) {
	if code > codes.Unauthenticated {
		code = codes.Unknown
	}
	m.count(1, "peerlab_grpc_requests_total{code=%q,method=%q}", code, method)
}

// StreamOpened implements daemon.Observer.
func (m *Metrics) StreamOpened(method string) {
	m.gauge("peerlab_grpc_streams_open{method=%q}", method).Inc()
}

// StreamEnded implements daemon.Observer.
func (m *Metrics) StreamEnded(method string, code codes.Code) {
	m.gauge("peerlab_grpc_streams_open{method=%q}", method).Dec()
	m.ended(method, code)
}

// LimitHit implements daemon.Observer and bootstrap.Meter.
func (m *Metrics) LimitHit(limit string) { m.count(1, "peerlab_limit_hits_total{limit=%q}", limit) }

// StoreCall implements bootstrap.Meter, like the methods below.
func (m *Metrics) StoreCall(operation, result string, took time.Duration) {
	m.observe(took, "peerlab_bootstrap_store_seconds{operation=%q,result=%q}", operation, result)
	if result == "conflict" {
		m.count(1, "peerlab_bootstrap_store_retries_total")
	}
}

// LeasesEnded counts dropped entries.
func (m *Metrics) LeasesEnded(entries int) {
	m.count(entries, "peerlab_bootstrap_leases_ended_total")
}

// Swept counts a sweep, in which the service goes through all groups to remove expired leases.
// sizes has the number of peers in the roster of each group.
func (m *Metrics) Swept(sizes map[string]int) {
	m.setRosters(sizes)
	m.count(1, "peerlab_bootstrap_sweeps_total") // last, so that a new count implies new sizes
}

// maxGroups is the number of groups with their own series. Anybody can create groups, by default up
// to 10,000, and so many series would overload Prometheus.
const maxGroups = 100

// otherGroups is the label of all other groups together. Names of groups have no parentheses.
const otherGroups = "(other)"

// setRosters sets the sizes of all rosters. A group keeps its series as long as it has peers. When
// a series becomes free, the largest group without one gets it.
func (m *Metrics) setRosters(sizes map[string]int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.shown, func(group string, _ bool) bool { return sizes[group] == 0 })
	largest := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return sizes[b] - sizes[a] })
	rosters := vm.NewSet()
	add := func(group string, n int) {
		rosters.GetOrCreateGauge(fmt.Sprintf("peerlab_bootstrap_roster_peers{group=%q}", group), nil).Add(float64(n))
		rosters.GetOrCreateGauge("peerlab_bootstrap_peers", nil).Add(float64(n))
	}
	add(otherGroups, 0)
	for _, group := range largest {
		if len(m.shown) < maxGroups && sizes[group] > 0 {
			m.shown[group] = true
		}
		if m.shown[group] {
			add(group, sizes[group])
		} else {
			add(otherGroups, sizes[group])
		}
	}
	rosters.GetOrCreateGauge("peerlab_bootstrap_groups", nil).Set(float64(len(sizes)))
	m.rosters.Store(rosters)
}
