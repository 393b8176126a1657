package suite

import (
	"strings"
	"testing"
)

func TestCommandsWithVariablesOfSteps(t *testing.T) {
	t.Parallel()
	const (
		header = "peers a b\nprogram sleep 1\ncommand login = POST http://a/\n" +
			"command get = GET http://a/ -H \"X-Token: $token\"\nrule fine = get jq true\n"
		login    = "token = a login\n"
		tooEarly = "the command get uses $token, which has no value until"
	)
	tests := map[string]string{
		"a get":                                                    "unknown variable $token",
		"tokn = 1":                                                 "did you mean $tokn?",
		"repeat 2 as token\na get\nend":                            "unknown variable $token",
		"token = a get":                                            tooEarly,
		login + "token = a get":                                    "",
		"cleanup\na get\nend\n" + login:                            "",
		"ready echo $token\n" + login:                              "unknown variable $token",
		login + "invariant all answer get = 1":                     "an invariant begins before",
		"command c = bash -ec \"echo $token\"\n" + login:           "would run as code",
		"command c = $token\n" + login:                             "would run as code",
		"command c = python3 client.py -c $token\n" + login:        "",
		"for b\ncommand get = GET http://b/\nend\nb get\n" + login: "",
	}
	for _, use := range []string{
		"a get", "retry a get", "expect a answer get = 1", "expect all agree on get", "expect all satisfy fine",
		"workload set add login read get", `workload set add "login $SEED" read get`,
	} {
		tests[login+use], tests[use+"\n"+login] = "", tooEarly
	}
	for src, want := range tests {
		_, err := parse("x.lab", header+src)
		if (err == nil) != (want == "") || err != nil && strings.Count(err.Error(), want) != 1 {
			t.Errorf("%q: got error %v, want %q", src, err, want)
		}
	}
}
