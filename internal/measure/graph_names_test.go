package measure

import (
	"strings"
	"testing"
)

func TestSplitList(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{
		``: "", `null`: "", `[]`: "",
		`["a","b:1"]`:           "a b:1",
		"a\nb\r\n\tc":           "a b c",
		`a, b;c|d`:              "a b c d",
		`[a b]`:                 "a b",
		`['a', 'b']`:            "a b",
		`{'a', 'b'}`:            "a b",
		`a=http://h:1`:          "a http://h:1",
		`[::1]:1,[::1]:2`:       "[::1]:1 [::1]:2",
		`[[::1]:1 [::1]:2]`:     "[::1]:1 [::1]:2",
		`{"active":["a"]}`:      `error: the result is an object; select the list with "json PATH": {"active":["a"]}`,
		`[{"name":"a"}]`:        `error: the list must contain names or addresses, but contains {"name":"a"}`,
		`["a",7]`:               `error: the list must contain names or addresses, but contains 7`,
		`/ip4/10.0.0.1/tcp/1 b`: "/ip4/10.0.0.1/tcp/1 b",
	} {
		entries, err := SplitList(answer)
		got := strings.Join(entries, " ")
		if err != nil {
			got = "error: " + err.Error()
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", answer, got, want)
		}
	}
}

func TestDirectory(t *testing.T) {
	t.Parallel()
	aliases := map[string][]string{
		"Alice": {"10.0.0.1:80", "10.0.0.1:7946", "3fa9"},
		"bob":   {"[fd00::2]:80"},
		"carol": {"127.0.0.1:1003"},
		"dave":  {"127.0.0.1:1004"},
		"erin":  {":0", ""},
	}
	d := NewDirectory([]string{"Alice", "bob", "carol", "dave", "erin"}, func(peer string) []string { return aliases[peer] })
	for want, entries := range map[string][]string{
		"Alice": {
			"Alice", "3fa9", "Alice:9", "10.0.0.1", "10.0.0.1:80", "10.0.0.1:51234", "/10.0.0.1:80", "[::ffff:10.0.0.1]:80",
			"http://10.0.0.1/x?y", "nats://user:secret@Alice:4222", "node@10.0.0.1", "/ip4/10.0.0.1/udp/1/quic-v1/p2p/12D3",
			"/dns4/Alice/tcp/1", "/ip4/10.0.0.1",
		},
		"bob":   {"fd00::2", "[fd00:0::2]:1", "/ip6/fd00::2/tcp/80"},
		"carol": {"127.0.0.1:1003", "localhost:1003", "carol:1004", "ws://127.0.0.1:1003/", "/ip4/127.0.0.1/tcp/1003"},
		"erin":  {"erin"},
		"": {
			"", ":0", "%", "frank", "10.0.0.11:80", "127.0.0.1", "127.0.0.1:100", "bob.example.com", "/ip",
			"/ip4/10.0.0.1/tcp/80/p2p/12D3/p2p-circuit",
		},
	} {
		for _, entry := range entries {
			if got := d.Find(entry); got != want {
				t.Errorf("%q: got %q, want %q", entry, got, want)
			}
		}
	}
}
