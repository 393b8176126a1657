package study

import (
	"fmt"
	"strings"
	"testing"
)

func TestReadAxes(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"n=30,4, 100,4":       `["4" "30" "100"] [4 30 100]`,
		"x=0.5,0,-1,1e3":      `["-1" "0" "0.5" "1e3"] [-1 0 0.5 1000]`,
		"up=2m,0,30s,1h30m":   `["0" "30s" "2m" "1h30m"] [0 30 120 5400]`,
		"loss=10%,0,1%":       `["0" "1%" "10%"] [0 1 10]`,
		"rate=2Gbit/s,5Mbit/": `["2Gbit/s" "5Mbit/"] []`,
		"up=10s,5":            `["10s" "5"] []`,
		"version=1.10,1.1":    `["1.10" "1.1"] []`,
		"x=NaN,Inf,1e999":     `["NaN" "Inf" "1e999"] []`,
		"mode=tree,flood,":    `["tree" "flood" ""] []`,
		`who=a\,b,k=v,c:\`:    `["a,b" "k=v" "c:\\"] []`,
	} {
		axes, err := ReadAxes([]string{text}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%q %v", axes[0].Values, axes[0].Numbers); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestLaterValuesReplaceEarlierOnes(t *testing.T) {
	t.Parallel()
	var said []string
	axes, err := ReadAxes(strings.Fields("n=1 m=a n=2,3 m=a"), func(earlier, later string) { said = append(said, earlier, later) })
	if got, want := fmt.Sprint(axes, said, err), "[{n [2 3] [2 3]} {m [a] []}] [n=1 n=2,3] <nil>"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestWrongAxes(t *testing.T) {
	t.Parallel()
	values := func(name string, n int) string {
		return name + "=" + strings.Join(strings.Split("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"[:n], ""), ",")
	}
	for texts, want := range map[string]string{
		"":                                      "must be NAME=",
		"n":                                     "must be NAME=",
		"n=":                                    "must be NAME=",
		"=1":                                    "must be NAME=",
		values("n", 51):                         "at most 50 values, not 51",
		values("n", 40) + " " + values("m", 26): "more than 1000 combinations",
	} {
		if _, err := ReadAxes(strings.Fields(texts), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", texts, err, want)
		}
	}
}
