package phrase

import "testing"

func TestShellWords(t *testing.T) {
	t.Parallel()
	for want, words := range map[string][]string{
		"peerlab peer --listen 127.0.0.1:7700": {"peerlab", "peer", "--listen", "127.0.0.1:7700"},
		`'a b' '' 'it'\''s' '[::1]:7' '$HOME'`: {"a b", "", "it's", "[::1]:7", "$HOME"},
		"":                                     nil,
	} {
		if got := ShellWords(words...); got != want {
			t.Errorf("%q: got %s, want %s", words, got, want)
		}
	}
}
