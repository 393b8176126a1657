package sim

import "testing"

func TestSumsOfAllReleasesParse(t *testing.T) {
	t.Parallel()
	const pair = "0314eca3-5243a70d"
	for _, rest := range []string{"", "+fb5b92a7", "-11111111-22222222+fb5b92a7", "@33333333", "+fb5b92a7-44444444@33333333"} {
		if got, err := ParseSums(pair + rest); err != nil || got.String() != pair+rest {
			t.Errorf("got %v and error %v, want %s", got, err, pair+rest)
		}
	}
	for _, text := range []string{"0314eca3", pair + "@", pair + "@333"} {
		if _, err := ParseSums(text); err == nil {
			t.Errorf("%s: got no error", text)
		}
	}
}
