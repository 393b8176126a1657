package labtest

import (
	"fmt"
	"testing"
	"time"
)

func TestLimits(t *testing.T) { //nolint:paralleltest // it sets flags
	defer func(one, seeds uint64, d time.Duration) { *seed, *moreSeeds, *moreTime = one, seeds, d }(*seed, *moreSeeds, *moreTime)
	const wrong = "an error"
	for _, test := range []struct {
		search Search
		seeds  uint64
		time   time.Duration
		want   string // the least and the most seeds, and the time
	}{
		{Search{Seeds: 20}, 0, 0, "0 20 0s"},
		{Search{Seeds: 20}, 5, 0, "0 20 0s"},
		{Search{Seeds: 20}, 1000, 0, "0 1000 0s"},
		{Search{Seeds: 20}, 0, time.Second, "20 9223372036854775807 1s"},
		{Search{Time: time.Minute}, 0, time.Second, "0 9223372036854775807 1m0s"},
		{Search{Time: time.Minute}, 5, 0, "5 9223372036854775807 1m0s"},
		{Search{Seeds: 20}, 1000, time.Second, "1000 9223372036854775807 1s"},
		{Search{Seeds: 20}, 0, -time.Second, wrong},
		{Search{Seeds: 20, Time: time.Minute}, 0, 0, wrong},
		{Search{}, 0, 0, wrong},
	} {
		*seed, *moreSeeds, *moreTime = 0, test.seeds, test.time
		got := wrong
		if test.search.validate() == nil {
			c := test.search.limits()
			got = fmt.Sprint(c.AtLeast, c.Last, c.For)
		}
		if got != test.want {
			t.Errorf("%+v with -labseeds %d -labtime %s: got %s, want %s", test.search, test.seeds, test.time, got, test.want)
		}
	}
}
