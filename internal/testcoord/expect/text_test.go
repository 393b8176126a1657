package expect

import "testing"

func TestHoldsValue(t *testing.T) {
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
		if got, _ := (Text{Op: c.op, Want: c.other}).HoldsValue(c.value); got != c.want {
			t.Errorf("%s %s %s: got %v, want %v", c.value, c.op, c.other, got, c.want)
		}
	}
}
