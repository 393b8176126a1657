package interp

import (
	"strings"
	"testing"
)

// TestStrictNeedsValues runs each suite without and with the "strict" line.
func TestStrictNeedsValues(t *testing.T) {
	t.Parallel()
	const (
		fails, all = "broken no-value", "held valueless:alice,bob,carol"
		carol      = "held valueless:carol"
		roles      = "all become x / alice become leader / "
		broken     = "all become 1 / carol become broken / "
		rule       = "rule r = fussy jq true / "
		linked     = "all become alice / "
		cutOff     = "lab partition carol | alice / "
		keeping    = "lab chaos freeze at alice every 500ms longest 1s keeping r"
		null       = "all become null / "
		hidden     = `all become '{"(not shown)":"T"}' / `
	)
	for src, want := range map[string][2]string{
		null + `expect all answer role != ""`:                                                    {all, fails},
		null + "expect all answer status json role ~ /./":                                        {all, fails},
		null + "expect all always 1s answer role != x":                                           {all, fails},
		null + "expect all agree on role":                                                        {"held uncompared:alice,bob,carol", fails},
		null + "all status / expect all json role != x":                                          {all, fails},
		null + "retry all within 1s status until json role != x":                                 {all, "no-value"},
		null + "x = alice role / expect $x != y":                                                 {"held valueless:", fails},
		"expect all answer role ~ /.*/":                                                          {all, fails},
		"all noop / expect all output != x":                                                      {all, fails},
		"rule r = role jq true / invariant all satisfy r / alice,bob become x":                   {carol, fails},
		hidden + "expect all never 1s answer role ~ /corrupt/":                                   {all, fails},
		hidden + "x = all role":                                                                  {"valueless:alice,bob,carol", fails},
		roles + "carol become broken / expect 1 of all answer fussy = leader":                    {carol, fails},
		roles + "carol dawdle 1h / expect at least 1 of all always 1s role = leader":             {carol, fails},
		null + "x = all role":                                                                    {"valueless:alice,bob,carol", fails},
		"x = all role":                                                                           {"valueless:alice,bob,carol", fails},
		"expect all answer role ~ /^[a-z]*$/":                                                    {all, fails},
		"expect all answer role ~ /^[^$]*$/":                                                     {all, fails},
		`rule r = role jq 'all(. != "x")' / ` + null + "expect all satisfy r":                    {all, fails},
		"rule r = role jq 'map(select(.leads)) | length < 2' / " + null + "expect all satisfy r": {"held uncompared: valueless:alice,bob,carol", "broken no-value uncompared:"},
		null + "expect all satisfy panics":                                                       {all, fails},
		broken + "measure m of fussy":                                                            {"held silent:carol", fails},
		"measure m rate unlisted_total for 1s by carol":                                          {carol, fails},
		"measure m of metric unlisted_total by carol":                                            {carol, fails},
		linked + "carol become broken / measure m graph fussy":                                   {"silent:carol", fails},
		linked + "carol become [7] / measure m graph role":                                       {"uncompared:carol", fails},
		rule + broken + keeping + " for 3s":                                                      {"valueless:carol", fails},
		rule + broken + "all init / lab chaos freeze at alice keeping r between steps / lab sleep 5s / all noop / lab sleep 5s": {"valueless:carol", fails},

		// The line asks for it.
		"expect all answer role ~ /^(leader|)$/":                                    {"held", "held"},
		"rule r = role jq 'all(. == null)' / " + null + "expect all satisfy r":      {"held", "held"},
		"rule r = role jq 'all(length == 0)' / " + null + "invariant all satisfy r": {"held", "held"},
		null + "alice become [1] / measure m of role":                               {"held", "held"},
		null + "expect all answer role = null":                                      {"held", "held"},
		null + "expect all answer role = []":                                        {"held", "held"},
		null + "expect all answer role ~ /null/":                                    {"held", "held"},
		`expect all answer role = ""`:                                               {"held", "held"},
		"expect all answer role ~ /^$/":                                             {"held", "held"},
		`alice become a / expect 1 of all answer role != ""`:                        {"held", "held"},

		// A strict check waits for the value.
		rule + broken + "carol become 1 6s / " + keeping + " for 3s":                            {"valueless:carol", ""},
		null + "all become a 3s / expect all answer role != x":                                  {all, "held"},
		null + "all become a 3s / expect all never 1s answer role = x":                          {all, "held"},
		null + "all become a 3s / retry all status until json role != x":                        {all, "held"},
		roles + "carol become '' / carol become x 3s / expect 1 of all role = leader":           {carol, "held"},
		roles + "carol become '' / carol become x 3s / expect 1 of all always 1s role = leader": {carol, "held"},

		// The peer does not run, or a fault excuses it, unless the result is based on it.
		broken + cutOff + "measure m of fussy":                                                              {"held silent:carol", "held silent:carol"},
		cutOff + "measure m rate unlisted_total for 1s by carol":                                            {"held", "held"},
		cutOff + "measure m of metric unlisted_total by carol":                                              {"held", "held"},
		linked + "carol become broken / " + cutOff + "measure m graph fussy":                                {"silent:carol", "silent:carol"},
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
