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
		{"05", "=", "5", true},
		{"7", "=", "007", false},
		{"1_12", "=", "11_2", false},
		{"0e12", "=", "0", false},
		{"50%", "=", "0.5", true},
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
		fit      Comparability
	}{
		{"~", "one", true, Compared}, {"~", "(?m)^one$", true, Compared}, {"~", "(?s)one.*", true, Compared},
		{"~", "three", false, Unfit}, {"~", "bytes", false, Unfit}, {"~", "two$", false, Unfit}, {"~", "^[^x]*$", false, Unfit},
		{"=", "other", false, Compared}, {"!=", "other", true, Compared},
		{"=", "one\ntwo", false, Unfit}, {"!=", "one\ntwo\nthree", false, Unfit}, {">", "1", false, Unfit},
	} {
		test := Comparison{Op: c.op, Want: c.want, Match: regexp.MustCompile(c.want)}
		if holds, fit := test.evaluate(got, true); holds != c.holds || fit != c.fit {
			t.Errorf("%s %q: got %t and the fit %d, want %t and %d", c.op, c.want, holds, fit, c.holds, c.fit)
		}
	}
}

func TestAStraySemicolonMakesNoDifference(t *testing.T) {
	t.Parallel()
	test := Comparison{Op: "!=", Want: "3;", passesOnTypo: true}
	for got, want := range map[string]bool{"3": false, "3;": false, "4": true, "4;": true} {
		if test.Holds(got) != want {
			t.Errorf("%s != 3;: want %t", got, want)
		}
	}
}

func TestBytesEqualTheirPlainSpelling(t *testing.T) {
	t.Parallel()
	for got, plain := range map[string]string{"bytes(blue)": "blue", "bytes(hex:ff01)": "ff01", `["bytes(blue)"]`: `["blue"]`} {
		for want, equal := range map[string]bool{got: true, plain: true, "pink": false} {
			if (Comparison{Op: "=", Want: want}).Holds(got) != equal || (Comparison{Op: "!=", Want: want}).Holds(got) == equal {
				t.Errorf("%s and %s: want equal to be %t", got, want, equal)
			}
		}
	}
}

func TestSpellingMakesNoComparisonPass(t *testing.T) {
	t.Parallel()
	for got, c := range map[string]Comparison{
		"leader":              {Op: "=", Want: "leader(3)"},
		"bytes(pink)":         {Op: "~", Match: regexp.MustCompile("^b")},
		`["bytes(hex:01)"]`:   {Op: "!=", Want: `["\u0001"]`},
		`{"(not shown)":"T"}`: {Op: "=", Want: `{"(not shown)":"T"}`},
	} {
		if c.Holds(got) {
			t.Errorf("%s passes %+v", got, c)
		}
	}
}
