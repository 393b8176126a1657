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

// This file defines the metrics that peerlab measures from outside, so that every program has them:
// its network traffic, and gauges of its process, such as memory.

// trafficMetrics are the network counters. Their order must match that of the counts in Metric.In.
var trafficMetrics = []app.Metric{
	{Name: "net_sent_bytes_total", Help: "bytes that the peer has sent, with headers"},
	{Name: "net_sent_packets_total", Help: "packets that the peer has sent"},
	{Name: "net_received_bytes_total", Help: "bytes that the peer has received, with headers"},
	{Name: "net_received_packets_total", Help: "packets that the peer has received"},
}

// gaugeMetrics are read from the program's process. gauges[i] is the source of gaugeMetrics[i].
var (
	gaugeMetrics = []app.Metric{
		{Name: "process_open_sockets", Help: "sockets that the peer's program has open"},
		{Name: "process_memory_bytes", Help: "the memory of the peer's program"},
		{Name: "process_goroutines", Help: "goroutines of the peer's program"},
	}
	gauges = []crew.Gauge{crew.Sockets, crew.Memory, crew.Goroutines}
)

// Metrics returns the metrics that an application declares in its command table, followed by
// peerlab's. If both have a metric of the same name, only the application's is returned.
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
func (m Metric) IsTraffic() bool { return m.measuredByLab && m.Gauge() == "" }

// Gauge returns the gauge that peerlab reads for the metric, or "".
func (m Metric) Gauge() crew.Gauge {
	if i := slices.IndexFunc(gaugeMetrics, func(g app.Metric) bool { return g.Name == m.Name }); m.measuredByLab && i >= 0 {
		return gauges[i]
	}
	return ""
}

// In returns the counter in t that the metric names. m must be a traffic metric.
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
