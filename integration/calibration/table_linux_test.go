package calibration

import (
	"fmt"
	"slices"
	"strings"
)

// table returns the results as Markdown, without the rows that have none.
func table(kernel, sim map[cell]result) string {
	var b strings.Builder
	b.WriteString("| loss | Mbit/s | latency |")
	for _, c := range rows()[0] {
		fmt.Fprintf(&b, " %s |", strings.TrimPrefix(fmt.Sprint(c.count, " × ", c.amount()), "1 × "))
	}
	b.WriteString("\n|" + strings.Repeat(" ---: |", 3+len(rows()[0])) + "\n")
	for _, row := range rows() {
		if !slices.ContainsFunc(row, func(c cell) bool { return len(kernel[c].Rounds)+len(sim[c].Rounds) > 0 }) {
			continue
		}
		fmt.Fprintf(&b, "| %d %% | %d | %d ms |", row[0].loss, row[0].mbit, row[0].latency.Milliseconds())
		for _, c := range row {
			fmt.Fprintf(&b, " %s |", compare(c, kernel[c], sim[c]))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// compare returns the kernel's time, and the factor for that of the simulation. The factor is bold
// if it misses the goal: 25 %, or a factor of two under loss.
func compare(c cell, kernel, sim result) string {
	switch {
	case len(kernel.Rounds) == 0:
		return format(c, sim)
	case len(sim.Rounds) == 0:
		return format(c, kernel)
	}
	want, _ := kernel.typical(c)
	got, _ := sim.typical(c)
	ratio := got.Seconds() / want.Seconds()
	least, most := 0.75, 1.25
	if c.loss > 0 {
		least, most = 0.5, 2
	}
	if ratio < least || ratio > most {
		return fmt.Sprintf("%s **×%.2f**", format(c, kernel), ratio)
	}
	return fmt.Sprintf("%s ×%.2f", format(c, kernel), ratio)
}

// format returns the time in seconds. An estimate begins with ~.
func format(c cell, r result) string {
	if len(r.Rounds) == 0 {
		return ""
	}
	took, estimated := r.typical(c)
	text := fmt.Sprintf("%#.2g", took.Seconds())
	if took.Seconds() >= 10 {
		text = fmt.Sprintf("%.0f", took.Seconds())
	}
	if estimated {
		return "~" + text
	}
	return text
}
