package record

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
)

func TestSecretsAreMaskedAsWholeTokens(t *testing.T) {
	t.Parallel()
	const odd = `a"b\c$d<e f`
	long := "begin" + strings.Repeat("x", 300) + "-the-end"
	secrets := NewSecrets(map[string]string{
		"100000": "LIMIT", "100000-b": "LONGER", odd: "ODD", long: "LONG", "PASSWORD": "PASSWORD",
		"true": "SHORT", "orders": "PEER", "secret": "WEAK",
	}, [][]byte{[]byte("peers orders\nsecrets s.json"), []byte(`{"LIMIT": "100000"}`)})
	for _, tt := range []struct{ text, want string }{
		{"1000007 2100000 true orders", "1000007 2100000 true orders"},
		{"100000,100000-b,100000-bc", "$LIMIT,$LONGER,$LIMIT-bc"},
		{"db://app:secret@db PASSWORD", "db://app:$WEAK@db $PASSWORD"},
		{`a\nsecret %3Asecret -psecret ` + "\x1b[1msecret", `a\n$WEAK %3A$WEAK -p$WEAK ` + "\x1b[1m$WEAK"},
		{strconv.Quote(strconv.Quote(odd)), `"\"$ODD\""`},
		{`a\"b\\c$d\u003ce f a\"b\\c\$d<e f a%22b%5Cc%24d%3Ce+f`, "$ODD $ODD $ODD"},
		{Quoted("is " + long), `"is $LONG…"`},
		{strconv.Quote(phrase.Cut(odd, 8)), `"$ODD…"`},
		{"…xx-the-end, …x-the-e…", "…$LONG, …$LONG…"},
	} {
		if got := secrets.Mask(tt.text); got != tt.want || secrets.Mask(got) != got {
			t.Errorf("%q: got %q, and then %q; want %q", tt.text, got, secrets.Mask(got), tt.want)
		}
	}
}

func TestBookMasksWhatProgramsPrinted(t *testing.T) {
	t.Parallel()
	const key = "MARKED one\nMARKED two"
	book := New(Run{})
	book.Mask = NewSecrets(map[string]string{key: "KEY"}, nil).Mask
	book.Reread = func(*Run, *Step) []Reading { return []Reading{{Value: key}} }
	printed := Output{Lines: slices.Repeat(strings.Split(key, "\n"), 50), Failed: true}
	explanation := Explanation{Evidence: &Evidence{Subject: key}}
	book.Write(Change{Step: &Step{Status: Failed, Outputs: []Output{printed}, Explanation: explanation}})
	book.Write(Change{Operation: &Operation{Line: key, Result: new(key), Err: key}})
	book.Write(Change{Reading: &Reading{Subject: key, Value: key, Lack: key}})
	run := book.Run()
	text, err := json.Marshal([]any{run.Steps, run.Operations, run.Readings})
	if got := string(text); err != nil || strings.Contains(got, "MARKED") || strings.Count(got, "$KEY") < 100 {
		t.Errorf("got %s and the error %v, want $KEY for each line", got, err)
	}
}
