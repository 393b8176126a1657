package report_test

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// fieldsOf returns the paths of all fields in the JSON of a type, in the syntax of jq.
func fieldsOf(path string, t reflect.Type) []string {
	switch {
	case t.Implements(reflect.TypeFor[json.Marshaler]()): // has its own format
		return nil
	case t == reflect.TypeFor[record.Part](), t == reflect.TypeFor[record.Operation]() && path != ".operations[]",
		t == reflect.TypeFor[record.Warning]() && path != ".gaps[]":
		return nil // the table describes it elsewhere
	case t.Kind() == reflect.Slice:
		return fieldsOf(path+"[]", t.Elem())
	case t.Kind() != reflect.Struct:
		return nil
	}
	var out []string
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case name == "-":
		case f.Anonymous:
			out = append(out, fieldsOf(path, f.Type)...)
		default:
			out = append(out, path+"."+name)
			out = append(out, fieldsOf(path+"."+name, f.Type)...)
		}
	}
	return out
}

// TestDocsNameAllFields checks that the table in docs/reference/formats.md lists exactly the fields of a run.
func TestDocsNameAllFields(t *testing.T) {
	t.Parallel()
	_, section, _ := strings.Cut(testfile.Read(t, "../../docs/reference/formats.md"), "\n## run.json\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var got []string
	for _, row := range regexp.MustCompile("(?m)^\\| (`.*?) \\|").FindAllStringSubmatch(section, -1) {
		for _, path := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(row[1], -1) {
			got = append(got, path[1])
		}
	}
	want := fieldsOf("", reflect.TypeFor[record.Run]())
	slices.Sort(got)
	slices.Sort(want)
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the table of run.json in docs/reference/formats.md (-missing +unknown):\n%s", d)
	}
}
