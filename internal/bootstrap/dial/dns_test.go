package dial

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// resolver returns a resolver whose server has the records. It never answers the mute questions,
// such as "shop.test. AAAA".
func resolver(t *testing.T, records, mute []string) *net.Resolver {
	t.Helper()
	answer := func(c *dns.Conn) {
		defer func() { _ = c.Close() }()
		m, err := c.ReadMsg()
		if err != nil {
			return
		}
		q := m.Question[0]
		if slices.Contains(mute, q.Name+" "+dns.TypeToString[q.Qtype]) {
			_, _ = c.ReadMsg() // waits until the asker gives up
			return
		}
		reply := new(dns.Msg).SetReply(m)
		reply.Authoritative = true
		for _, text := range records {
			if rr, _ := dns.NewRR(text); rr.Header().Name == q.Name && rr.Header().Rrtype == q.Qtype {
				reply.Answer = append(reply.Answer, rr)
			}
		}
		_ = c.WriteMsg(reply) // the asker may be gone
	}
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		if err := t.Context().Err(); err != nil {
			return nil, err
		}
		near, far := net.Pipe()
		context.AfterFunc(t.Context(), func() { _ = far.Close() })
		go answer(&dns.Conn{Conn: far})
		return near, nil
	}}
}

func TestLookup(t *testing.T) {
	t.Parallel()
	records := []string{
		"shop.test. A 192.0.2.1", "shop.test. AAAA 2001:db8::1", "far.test. A 192.0.2.2",
		"_g._tcp.shop.test. SRV 1 1 7 far.test.", "_g._tcp.shop.test. SRV 2 1 8 shop.test.",
	}
	for name, test := range map[string]struct {
		spec       string
		mute, want []string
	}{
		"both families":   {"dns:shop.test.:07", nil, []string{"192.0.2.1:7", "[2001:db8::1]:7"}},
		"SRV":             {"dns:_g._tcp.shop.test.", nil, []string{"192.0.2.1:8", "192.0.2.2:7", "[2001:db8::1]:8"}},
		"no records":      {"dns:shpo.test.:7", nil, nil},
		"no SRV records":  {"dns:_g._tcp.shpo.test.", nil, nil},
		"an IPv4 address": {"dns:192.0.2.9:7", nil, []string{"192.0.2.9:7"}},
		"an IPv6 address": {"dns:[2001:db8::9]:7", nil, []string{"[2001:db8::9]:7"}},
		"mute AAAA":       {"dns:shop.test.:7", []string{"shop.test. AAAA"}, []string{"192.0.2.1:7"}},
		"mute A":          {"dns:shop.test.:7", []string{"shop.test. A"}, []string{"[2001:db8::1]:7"}},
		"mute target":     {"dns:_g._tcp.shop.test.", []string{"far.test. A", "far.test. AAAA"}, []string{"192.0.2.1:8", "[2001:db8::1]:8"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, err := parseDNS(test.spec, resolver(t, records, test.mute))
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var mu sync.Mutex
			var got []string
			err = r.lookup(ctx, func(addr string) {
				mu.Lock()
				defer mu.Unlock()
				if got = append(got, addr); test.mute != nil && len(got) == len(test.want) {
					cancel()
				}
			})
			if slices.Sort(got); !slices.Equal(got, test.want) {
				t.Errorf("got %v, want %v", got, test.want)
			}
			// The error shows that the addresses arrived while the mute question was open.
			if (err != nil) != (test.mute != nil) || err != nil && !strings.Contains(err.Error(), "canceled") {
				t.Errorf("got the error %v with the mute questions %v", err, test.mute)
			}
		})
	}
}
