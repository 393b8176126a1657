package crew

import (
	"slices"
	"strings"
	"testing"
)

func TestLogLines(t *testing.T) {
	t.Parallel()
	l := LogLines{Own: true}
	var got []string
	long := strings.Repeat("x", lineMost)
	for _, piece := range []string{
		"12:00:01 WRN no quo", "rum component=lease\r\n\n12:00:02 INF joined component=peer node=a\n",
		`{"level":"error","msg":"a"}` + "\ntime=1 level=INFO msg=b\n2030/01/01 00:00:00 DEBUG c\n",
		"\x1b[31mno ERROR\x1b[0m \xff\n\tmain.go:7\n", long, "yz\nwithout an end",
	} {
		for _, e := range l.Add([]byte(piece)) {
			got = append(got, e.GetLogLine().GetLevel()+"|"+e.GetLogLine().GetText())
		}
	}
	got = append(got, l.End()[0].GetLogLine().GetText())
	want := []string{
		"warn|no quorum component=lease", `error|{"level":"error","msg":"a"}`, "info|time=1 level=INFO msg=b",
		"debug|2030/01/01 00:00:00 DEBUG c", "|no ERROR \ufffd", "|    main.go:7", "|" + long + "… (2 more bytes)",
		"without an end",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestLinesThatLookLikeThoseOfAPeer(t *testing.T) {
	t.Parallel()
	for own, line := range map[bool]string{
		false: "12:00:02 INF joined component=peer node=a\n",
		true:  "12:00:02 INF lost component=peer today component=lease node=a\n",
	} {
		if got := (&LogLines{Own: own}).Add([]byte(line)); len(got) != 1 {
			t.Errorf("%q: got %d events, want 1", line, len(got))
		}
	}
}
