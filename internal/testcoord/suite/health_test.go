package suite

import (
	"fmt"
	"strings"
	"testing"
)

func TestLaterHealthLinesOverride(t *testing.T) {
	t.Parallel()
	s, err := parseFor("docker", "edition 2\n"+twoImages+"ready within 2m when up\n"+
		forA("expose 80\nhealthcheck interval 1s timeout 2s start_period 3s start_interval 4s retries 5 = ping")+
		forA("expose none\nhealthcheck timeout 9s")+"a healthcheck")
	if err != nil {
		t.Fatal(err)
	}
	a := s.Program.Of("a")
	if got, want := fmt.Sprint(a.Health, a.Ready[0].Line, a.Expose, a.UpWithin), "{1s 9s 3s 4s 5} ping [none] 2m0s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWrongHealthLines(t *testing.T) {
	t.Parallel()
	for lines, want := range map[string]string{
		forA("healthcheck ping"):                `"=" or a setting`,
		forA("healthcheck retries 1 retries 2"): `"=" or a setting`,
		forA("healthcheck retries"):             "positive number",
		forA("healthcheck timeout"):             "duration",
		forA("healthcheck timeout 1s ="):        "missing action",
		forA("expose 53/udp"):                   "invalid TCP port",
		"ready when up":                         `needs "edition 2"`,
		"ready every 1s when up":                "no interval",
	} {
		if _, err := parseFor("docker", twoImages+lines); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", lines, err, want)
		}
	}
}
