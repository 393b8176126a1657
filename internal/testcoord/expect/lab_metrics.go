package expect

import (
	"encoding/json"
	"slices"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/peer/agent"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// trafficMetrics are those that peerlab counts for every program, in the order of Metric.In.
var trafficMetrics = []app.Metric{
	{Name: "net_sent_bytes_total", Help: "bytes that the peer has sent, with headers"},
	{Name: "net_sent_packets_total", Help: "packets that the peer has sent"},
	{Name: "net_received_bytes_total", Help: "bytes that the peer has received, with headers"},
	{Name: "net_received_packets_total", Help: "packets that the peer has received"},
}

// gaugeMetrics are those that peerlab reads from the process of every program, in the order of gauges.
var (
	gaugeMetrics = []app.Metric{
		{Name: "process_open_sockets", Help: "sockets that the peer's program has open"},
		{Name: "process_memory_bytes", Help: "the memory of the peer's program"},
		{Name: "process_goroutines", Help: "goroutines of the peer's program"},
	}
	gauges = []crew.Gauge{crew.Sockets, crew.Memory, crew.Goroutines}
)

// Metrics returns the metrics of peers with these commands, and then those that peerlab counts. A metric of
// an application hides peerlab's of the same name.
func Metrics(of *command.Table) []app.Metric {
	all := slices.Clone(of.Metrics)
	for _, m := range slices.Concat(trafficMetrics, gaugeMetrics) {
		if !hasMetric(of.Metrics, m.Name) {
			all = append(all, m)
		}
	}
	return all
}

func hasMetric(all []app.Metric, name string) bool { return slices.Contains(metricNames(all), name) }

func metricNames(all []app.Metric) []string {
	return phrase.Each(all, func(m app.Metric) string { return m.Name })
}

// IsTraffic reports whether the metric is the traffic that peerlab counts.
func (m Metric) IsTraffic() bool { return m.ofLab && m.Gauge() == "" }

// Gauge returns the gauge that peerlab reads for the metric, or "".
func (m Metric) Gauge() crew.Gauge {
	if i := slices.IndexFunc(gaugeMetrics, func(g app.Metric) bool { return g.Name == m.Name }); m.ofLab && i >= 0 {
		return gauges[i]
	}
	return ""
}

// In returns the value of a metric of traffic.
func (m Metric) In(t network.Traffic) float64 {
	counts := []uint64{t.SentBytes, t.SentPackets, t.ReceivedBytes, t.ReceivedPackets}
	return float64(counts[slices.Index(metricNames(trafficMetrics), m.Name)])
}

// readTraffic returns the sample of the metric in an answer to agent.TrafficQuestion.
func (m Metric) readTraffic(result string) ([]metricSample, error) {
	var t agent.Traffic
	err := json.Unmarshal([]byte(result), &t)
	return []metricSample{{Name: m.Name, Value: new(m.In(t.Traffic))}}, err
}

// readGauge returns the sample of the metric in an answer to its Gauge.
func (m Metric) readGauge(result string) ([]metricSample, error) {
	s := metricSample{Name: m.Name}
	err := json.Unmarshal([]byte(result), &s.Value)
	return []metricSample{s}, err
}
