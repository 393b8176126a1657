package quantity

import "testing"

var spellings = map[string]Quantity{
	"1e3": {1000, Number}, "500 ms": {5e8, Time}, "1m30s": {9e10, Time}, "2 minutes": {12e10, Time}, "99.9 %": {0.999, Percentage},
	"10Mbps": {1.25e6, Bandwidth}, "10 MBps": {1e7, Bandwidth}, "8kbit/s": {1000, Bandwidth}, "1KiB/s": {1024, Bandwidth},
}

func TestParse(t *testing.T) {
	for text, want := range spellings {
		if got, ok := Parse(text); !ok || got != want {
			t.Errorf("%q: got %v, %v, want %v", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "NaN", "ms", "1 2", "1 2s", "1Mb/s", "1.2.3%", "5 apples"} {
		if got, ok := Parse(text); ok {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range spellings {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		_, valid := Parse(text)
		if order, ok := Compare(text, text); ok != valid || order != 0 {
			t.Errorf("%q compares with itself as %d, %v", text, order, ok)
		}
	})
}

func TestBytes(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]float64{"8GiB": 8 << 30, "1.5 MB": 1.5e6, "9B": 9, "9": 0, "1Gb": 0, "GB": 0, "1MB/s": 0} {
		if got, ok := Bytes(text); ok != (want > 0) || ok && got != want {
			t.Errorf("%s: got %v, %t, want %v", text, got, ok, want)
		}
	}
}
