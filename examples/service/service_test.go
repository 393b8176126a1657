package main

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/peer"
)

// noted is a cache that reports what it forgets.
type noted struct {
	*cache
	forgot chan string
}

func (n noted) Receive(from app.Member, name []byte) {
	n.cache.Receive(from, name)
	n.forgot <- string(name)
}

// TestCache runs three instances in one process. A change at one of them must be visible at all.
func TestCache(t *testing.T) {
	dir, first := t.TempDir(), ""
	var all []noted
	for _, name := range []string{"a", "b", "c"} {
		n := noted{&cache{dir: dir, files: map[string][]byte{}}, make(chan string, 1)}
		cfg := peer.Config{Name: name}
		if first != "" {
			cfg.Bootstrap = "dns:" + first // an address needs no lookup
		}
		p, err := peer.Start(t.Context(), cfg, n)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = p.Close() }()
		if first == "" {
			first = p.Members()[0].Addr
		}
		all = append(all, n)
	}
	serve := func(n noted, method, text string) string {
		w := httptest.NewRecorder()
		n.ServeHTTP(w, httptest.NewRequest(method, "/price", strings.NewReader(text)))
		body, _ := io.ReadAll(w.Body)
		return string(body)
	}
	for _, price := range []string{"5", "6"} {
		serve(all[0], "PUT", price)
		for _, n := range all[1:] {
			if got := <-n.forgot; got != "price" {
				t.Errorf("forgot %q, want the price", got)
			}
			if got := serve(n, "GET", ""); got != price {
				t.Errorf("got the price %s, want %s", got, price)
			}
		}
	}
}

// TestAfterSplit checks that an instance reads files again when another one comes back.
func TestAfterSplit(t *testing.T) {
	c := &cache{files: map[string][]byte{"price": []byte("5")}}
	c.Observe(app.MemberEvent{Change: app.Recovered})
	if len(c.files) != 0 {
		t.Errorf("the cache still has %q", c.files)
	}
}
