package expect

import (
	"regexp"
	"testing"
)

func TestCompare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		value, op, other string
		want             bool
	}{
		{"1.0", "=", "1", true},
		{"1s", "=", "1000ms", true},
		{"0", "<", "1s", true},
		{"9007199254740993", "=", "9007199254740992", false},
		{"9007199254740993", ">", "9007199254740992", true},
		{"NaN", "<", "5", false},
		{"NaN", "=", "NaN", true},
	} {
		if got, _ := (Comparison{Op: c.op, Want: c.other}).Compare(c.value); got != c.want {
			t.Errorf("%s %s %s: got %v, want %v", c.value, c.op, c.other, got, c.want)
		}
	}
}

func TestCutText(t *testing.T) {
	t.Parallel()
	const got = "one\ntwo\n… 5 more bytes are left out"
	for _, c := range []struct {
		op, want string
		holds    bool
		fit      Fit
	}{
		{"~", "one", true, Compared}, {"~", "(?m)^one$", true, Compared}, {"~", "(?s)one.*", true, Compared},
		{"~", "three", false, Unfit}, {"~", "bytes", false, Unfit}, {"~", "two$", false, Unfit}, {"~", "^[^x]*$", false, Unfit},
		{"=", "other", false, Compared}, {"!=", "other", true, Compared},
		{"=", "one\ntwo", false, Unfit}, {"!=", "one\ntwo\nthree", false, Unfit}, {">", "1", false, Unfit},
	} {
		test := Comparison{Op: c.op, Want: c.want, Match: regexp.MustCompile(c.want)}
		if holds, fit := test.judge(got, true); holds != c.holds || fit != c.fit {
			t.Errorf("%s %q: got %t and the fit %d, want %t and %d", c.op, c.want, holds, fit, c.holds, c.fit)
		}
	}
}
