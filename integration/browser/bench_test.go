package browser

import (
	"bytes"
	"io"
	"testing"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// BenchmarkPage measures the size of a page with 100 peers and 100,000 events, and the time to
// write it.
func BenchmarkPage(b *testing.B) {
	r := churn(100_000)
	var page bytes.Buffer
	for b.Loop() {
		page.Reset()
		if err := report.WritePage(&page, r); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(page.Len()), "bytes/page")
}

func BenchmarkEvents(b *testing.B) {
	r := churn(100_000)
	for b.Loop() {
		if err := report.WriteEvents(io.Discard, "", r.Events); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkLiveEvent(b *testing.B) {
	site, r := report.NewSite(), churn(10_000)
	var l *report.LivePage
	for i := 0; b.Loop(); i++ {
		if i%report.PageEvents == 0 {
			l = site.Begin(&record.Run{Suite: "x"}, "")
		}
		l.Follow(record.Change{Event: &r.Events[i%len(r.Events)]})
	}
}
