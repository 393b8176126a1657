package expect

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file reads the text format of Prometheus. Its official parser would become a dependency of every
// application, with its protobuf model, and all that we need is one kind of line.

// MetricsPage is the command that the header line "metrics" defines.
const MetricsPage = "metrics-page"

const promLabel = `\s*(\w+)\s*=\s*"((?:[^"\\]|\\.)*)"\s*,?`

var (
	promLine = sync.OnceValue(func() *regexp.Regexp { // a time and an exemplar may follow the value
		return regexp.MustCompile(`^([A-Za-z_:][\w:]*)(?:\s*\{((?:` + promLabel + `)*)\s*\}\s*|\s+)(\S+)(?:\s+[-\d.e+]+)?(?:\s+#.*)?$`)
	})
	promLabels  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(promLabel) })
	promEscapes = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\n`, "\n")
)

// readPage returns the samples of a metric. It is an error if the page does not know the metric or its labels.
func (m Metric) readPage(page string) (all []metricSample, err error) {
	var names []string
	for i, line := range strings.Split(strings.TrimPrefix(page, "\ufeff"), "\n") {
		line = strings.TrimSpace(line)
		if rest, declares := strings.CutPrefix(line, "# TYPE "); declares { // a counter may have no samples yet
			names = append(names, strings.Fields(rest)[0])
		}
		if line == "" || line[0] == '#' || len(names) > 0 && !strings.HasPrefix(line, m.Name) { // pages are long
			continue
		}
		s, ok := parseSample(line)
		if !ok {
			return nil, fmt.Errorf("line %d is not in the Prometheus text format: %q", i+1, phrase.Shorten(line))
		}
		names = append(names, s.Name)
		if s.Name == m.Name {
			all = append(all, s)
		}
	}
	if !slices.Contains(names, m.Name) {
		if m.orAbsent && len(names) > 0 {
			return nil, errUnlisted
		}
		return nil, fmt.Errorf("unknown metric %s; the %s command shows the metrics page", m.Name, MetricsPage)
	}
	for _, t := range m.Labels {
		has := func(s metricSample) bool { return s.Labels[t.Field] != "" }
		if len(all) > 0 && !t.Holds(nil) && !slices.ContainsFunc(all, has) {
			return nil, fmt.Errorf("%s has no label %s", m.Name, t.Field)
		}
	}
	return all, nil
}

func parseSample(line string) (s metricSample, ok bool) {
	parts := promLine().FindStringSubmatch(line)
	if parts == nil {
		return s, false
	}
	s = metricSample{Name: parts[1], Labels: map[string]string{}}
	for _, label := range promLabels().FindAllStringSubmatch(parts[2], -1) {
		s.Labels[label[1]] = promEscapes.Replace(label[2])
	}
	value, err := strconv.ParseFloat(parts[len(parts)-1], 64)
	if !math.IsNaN(value) && !math.IsInf(value, 0) {
		s.Value = &value
	}
	return s, err == nil
}
