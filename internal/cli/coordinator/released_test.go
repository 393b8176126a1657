package coordinator

import (
	"encoding/json"
	"errors"
	"io/fs"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/experiment/explore"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
	"peerlab.example/peerlab/internal/testkit/released"
)

// Other programs read these files, so each field of a release must keep its name and its type.
func TestReleasedResultsKeepTheirFields(t *testing.T) {
	t.Parallel()
	for file, resultType := range map[string]reflect.Type{
		"search/search.json":       reflect.TypeFor[searchResult](),
		"native/search.json":       reflect.TypeFor[searchResult](),
		"study/study.json":         reflect.TypeFor[report.Study](),
		"grid/study.json":          reflect.TypeFor[report.Study](),
		"native/run/run.json":      reflect.TypeFor[record.Run](),
		"lenient/run.json":         reflect.TypeFor[record.Run](),
		"unmodified/run/run.json":  reflect.TypeFor[record.Run](),
		"unmodified/disk/run.json": reflect.TypeFor[record.Run](),
		"unmodified/search.json":   reflect.TypeFor[searchResult](),
		"clients/run/run.json":     reflect.TypeFor[record.Run](),
		"clients/power/run.json":   reflect.TypeFor[record.Run](),
		"clients/txn/run.json":     reflect.TypeFor[record.Run](),
		"clients/search.json":      reflect.TypeFor[searchResult](),
		"clients/txn.json":         reflect.TypeFor[searchResult](),
		"compose/run/run.json":     reflect.TypeFor[record.Run](),
		"compose/faults/run.json":  reflect.TypeFor[record.Run](),
		"compose/tests/run.json":   reflect.TypeFor[record.Run](),
		"compose/unready/run.json": reflect.TypeFor[record.Run](),
		"compose/search.json":      reflect.TypeFor[searchResult](),
		"compose/tests.json":       reflect.TypeFor[searchResult](),
	} {
		for _, commit := range released.With(file) {
			result := reflect.New(resultType).Interface()
			old, err := fs.ReadFile(released.Files(commit), file)
			if err != nil {
				t.Fatal(err)
			}
			decode(t, old, result)
			today, err := json.Marshal(result)
			if err != nil {
				t.Fatal(err)
			}
			var want, got map[string]any
			decode(t, old, &want)
			decode(t, today, &got)
			if d := cmp.Diff(want, got, ignoreNewFields); d != "" {
				t.Errorf("%s of %s (-then +today):\n%s", file, commit, d)
			}
		}
	}
}

// CI tools compare searches by the names of their test cases.
func TestReleasedSearchKeepsItsTestCases(t *testing.T) {
	t.Parallel()
	testCase := regexp.MustCompile(`<testcase name="[^"]*" classname="[^"]*"|<(failure|error|system-out)`)
	for _, commit := range released.With("search/search.xml") {
		result, errResult := fs.ReadFile(released.Files(commit), "search/search.json")
		old, err := fs.ReadFile(released.Files(commit), "search/search.xml")
		if err := errors.Join(errResult, err); err != nil {
			t.Fatal(err)
		}
		r := searchResult{summary: "FAIL"}
		decode(t, result, &r)
		for _, f := range r.Failures {
			f.group = &explore.Group{Kind: f.Kind}
		}
		var today strings.Builder
		if err := report.WriteJUnit(&today, r.asRun("sim", time.Now())); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(testCase.FindAllString(string(old), -1), testCase.FindAllString(today.String(), -1)); d != "" {
			t.Errorf("%s (-then +today):\n%s", commit, d)
		}
	}
}

// ignoreNewFields ignores the keys that only the second of two maps has.
var ignoreNewFields = cmp.FilterPath(func(p cmp.Path) bool {
	old, _ := p.Last().Values()
	_, inMap := p.Last().(cmp.MapIndex)
	return inMap && !old.IsValid()
}, cmp.Ignore())

func decode(t *testing.T, text []byte, to any) {
	t.Helper()
	if err := json.Unmarshal(text, to); err != nil {
		t.Fatal(err)
	}
}
