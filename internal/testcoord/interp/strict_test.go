package interp

import (
	"strings"
	"testing"
)

// TestStrictNeedsValues runs each suite without and with the line "strict".
func TestStrictNeedsValues(t *testing.T) {
	t.Parallel()
	const (
		fails, all = "broken no-value", "held valueless:alice,bob,carol"
		carol      = "held valueless:carol"
		roles      = "all become x / alice become leader / "
		null       = "all become null / "
		hidden     = `all become '{"(not shown)":"T"}' / `
	)
	for src, want := range map[string][2]string{
		null + `expect all answer role != ""`:                                        {all, fails},
		null + "expect all answer status json role ~ /./":                            {all, fails},
		null + "expect all always 1s answer role != x":                               {all, fails},
		null + "expect all agree on role":                                            {"held uncompared:alice,bob,carol", fails},
		null + "all status / expect all json role != x":                              {all, fails},
		null + "retry all within 1s status until json role != x":                     {all, "no-value"},
		null + "x = alice role / expect $x != y":                                     {"held valueless:", fails},
		"expect all answer role ~ /.*/":                                              {all, fails},
		"all noop / expect all output != x":                                          {all, fails},
		"rule r = role jq true / invariant all satisfy r / alice,bob become x":       {carol, fails},
		hidden + "expect all never 1s answer role ~ /corrupt/":                       {all, fails},
		hidden + "x = all role":                                                      {all, fails},
		roles + "carol become broken / expect 1 of all answer fussy = leader":        {carol, fails},
		roles + "carol dawdle 1h / expect at least 1 of all always 1s role = leader": {carol, fails},

		// The line asks for it.
		null + "expect all answer role = null":               {"held", "held"},
		null + "expect all answer role = []":                 {"held", "held"},
		null + "expect all answer role ~ /null/":             {"held", "held"},
		`expect all answer role = ""`:                        {"held", "held"},
		"expect all answer role ~ /^$/":                      {"held", "held"},
		`alice become a / expect 1 of all answer role != ""`: {"held", "held"},

		// A strict check waits for the value.
		null + "all become a 3s / expect all answer role != x":                                  {all, "held"},
		null + "all become a 3s / expect all never 1s answer role = x":                          {all, "held"},
		null + "all become a 3s / retry all status until json role != x":                        {all, "held"},
		roles + "carol become '' / carol become x 3s / expect 1 of all role = leader":           {carol, "held"},
		roles + "carol become '' / carol become x 3s / expect 1 of all always 1s role = leader": {carol, "held"},

		// The peer does not run, or a fault excuses it, unless the result rests on it.
		roles + "lab stop carol / expect 1 of all answer fussy = leader":                                    {"held", "held"},
		roles + "carol become broken / lab partition carol | alice / expect 1 of all answer fussy = leader": {"held", "held"},
		roles + "carol become '' / lab partition carol | alice / expect all never 1s answer role = y":       {"held", "held"},
		null + "lab partition carol | alice / expect all answer role != x":                                  {all, fails},
	} {
		t.Run(src, func(t *testing.T) {
			t.Parallel()
			for i, header := range []string{"", "strict\n"} {
				var opt testOptions
				opt.Faults = &kernel{}
				l, r, err := runSuite(t, header+"peers alice bob carol\n"+strings.ReplaceAll(src, " / ", "\n")+"\n", opt, nil)
				if got := verdictOfRule(r.Run); err != nil || got != want[i] {
					t.Errorf("with the header %q: got %q and error %v, want %q\n%s", header, got, err, want[i], l.out.String())
				}
			}
		})
	}
}
