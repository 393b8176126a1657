package supervisor

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
)

func TestFindAccount(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("containers have Linux")
	}
	for text, want := range map[string]string{
		"root:root": "0 0 false", "54321": "54321 0 false", "54321:7": "54321 7 false",
		"no-such-user": "0 0 true", "root:no-such-group": "0 0 true",
	} {
		a, err := findAccount(text)
		if got := fmt.Sprint(a.ID, a.Group, err != nil); got != want {
			t.Errorf("%s: got the user, the group and an error %s, want %s", text, got, want)
		}
	}
}

func TestWithoutProxy(t *testing.T) {
	for name, value := range map[string]string{"HTTP_PROXY": "http://proxy.example", "no_proxy": "", "NO_PROXY": "localhost"} {
		t.Setenv(name, value)
	}
	got := withoutProxy([]string{"alice", "10.0.0.2"})
	if want := []string{"no_proxy=localhost,10.0.0.2,alice", "NO_PROXY=localhost,10.0.0.2,alice"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
