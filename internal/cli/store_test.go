package cli

import (
	"strings"
	"testing"
)

// FuzzParseStore checks that an accepted address names the store of its kind, and that no error
// shows a password. The address is tried with and without a login between its two parts.
func FuzzParseStore(f *testing.F) {
	for _, seed := range [][2]string{
		{"", ""}, {"memory:", ""}, {"memory:", "x"}, {"file:", ""}, {"file:", "a/b.db"}, {"firestore:", "p"}, {"", "a:1"},
		{"etcd://", "a:1,b:2/lab"}, {"etcd://", "a"}, {"etcd:/", "a:1"}, {"etcds://", "a:1"}, {"etcd//", "a:1"}, {"ETCD://", "a:1"},
	} {
		f.Add(seed[0], seed[1])
	}
	const password = "open-sesame"
	f.Fuzz(func(t *testing.T, scheme, rest string) {
		for _, spec := range []string{scheme + rest, scheme + "root:" + password + "@" + rest} {
			got, err := parseStore(spec)
			if err != nil {
				if strings.Contains(err.Error(), password) && !strings.Contains(scheme+rest, password) {
					t.Errorf("%q: the error shows the password: %v", spec, err)
				}
				continue
			}
			var ok bool
			switch {
			case got.memory:
				ok = spec == "memory:"
			case got.file != "":
				ok = spec == "file:"+got.file
			case got.etcd != nil:
				ok = strings.HasPrefix(spec, "etcd://") && len(got.etcd.Endpoints) > 0
			default:
				ok = spec == ""
			}
			if !ok {
				t.Errorf("%q: got %+v", spec, got)
			}
		}
	})
}
