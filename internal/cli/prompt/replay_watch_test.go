package prompt

import (
	"fmt"
	"regexp"
	"testing"
	"time"
)

func TestWatchBisects(t *testing.T) {
	t.Parallel()
	for want, answer := range map[string]func(time.Duration) any{
		`^0.0000s  same$`: func(time.Duration) any { return "same" },
		`^0.0000s  0\n1.000\ds  1\n2.000\ds  2\n3.000\ds  3$`: func(at time.Duration) any { return min(3, int(at.Seconds())) },
		`\n19.9\d+s\.\.20.0000s  20s$`:                        func(at time.Duration) any { return at }, // a clock
	} {
		seen := answerSamples{}
		err := seen.bisect([]time.Duration{0, 20 * time.Second}, func(times []time.Duration) error {
			for _, at := range times {
				seen[at] = fmt.Sprint(answer(at))
			}
			return nil
		})
		if err != nil || len(seen) > maxSamples+2 || !regexp.MustCompile(want).MatchString(seen.String()) {
			t.Errorf("got error %v after %d questions, want %s in\n%s", err, len(seen), want, seen)
		}
	}
}
