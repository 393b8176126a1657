package expect

import (
	"cmp"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

const page = "# HELP links Open links.\r\n# TYPE links gauge\r\n" + `links{way="in",note="a \"b\", }"} 3 1700000000000
links{way="out",} 4e0
links_max 100
# TYPE lost_total counter
took_seconds_bucket{le="+Inf"} 9 # {id="a"} 1
`

func TestPrometheus(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ page, name, label, value, want string }{
		{page, "links", "", "", "7"},
		{page, "links", "note", `a "b", }`, "3"},
		{page, "lost_total", "", "", "0"},
		{page, "took_seconds_bucket", "le", "+Inf", "9"},
		{page, "lsot_total", "", "", "unknown metric lsot_total"},
		{page, "links", "wya", "in", "no label wya"},
		{page + "links{way=", "links", "", "", "line 8 is not"},
		{"<html>", "links", "", "", "line 1 is not"},
	} {
		m := Metric{Name: tt.name, OfPage: true}
		if tt.label != "" {
			m.Labels = []Test{{tt.label, Comparison{Op: "=", Want: tt.value}}}
		}
		if got := m.Read(record.Reply{Output: tt.page}); !strings.Contains(cmp.Or(got.Err, formatFloat(got.Sum)), tt.want) {
			t.Errorf("%s: got %+v, want %s", tt.name, got, tt.want)
		}
	}
}

func TestASumWithInfinityHasNoValue(t *testing.T) {
	t.Parallel()
	m := Metric{Name: "links", OfPage: true}
	if got := m.Read(record.Reply{Output: page + `links{way="up"} +Inf`}); got.HasValue() {
		t.Errorf("got %v", got.Sum)
	}
}

func TestFailureShowsTheSamplesThatCount(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("calls{code=\"OK\"} 1\ncalls{code=\"Internal\"} 0\n", 10) + `calls{code="Internal",method="Compact"} 1`
	m := Metric{Name: "calls", OfPage: true, Labels: []Test{{"code", Comparison{Op: "=", Want: "Internal"}}}}
	if got := (MetricIs{Metric: m}).seen(&watchedPeer{answer: m.Read(record.Reply{Output: text})}); !strings.Contains(got, "Compact") {
		t.Errorf("got %q, want the sample of Compact", got)
	}
}

func FuzzPrometheus(f *testing.F) {
	f.Add(page)
	f.Fuzz(func(t *testing.T, text string) {
		if all, err := (Metric{Name: "links"}).readPage(text); err == nil && len(all) > strings.Count(text, "links") {
			t.Errorf("got %d samples", len(all))
		}
	})
}
