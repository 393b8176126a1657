package house

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestStablePrefixes checks that the code has each prefix of a printed command that the manual promises.
func TestStablePrefixes(t *testing.T) {
	t.Parallel()
	_, section, _ := strings.Cut(prose(t, "../../../docs/reference/formats.md"), "\n## Stable output\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var missing []string
	for _, m := range regexp.MustCompile("(?m)^  - `(.+)`$").FindAllStringSubmatch(section, -1) {
		missing = append(missing, m[1])
	}
	if len(missing) < 13 {
		t.Errorf("the manual lists only %q; a released prefix stays", missing)
	}
	for _, p := range packages(t) {
		for _, f := range p.code(t) {
			for n := range ast.Preorder(f.ast) {
				if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					text, _ := strconv.Unquote(literal.Value) // the parser has checked it
					missing = slices.DeleteFunc(missing, func(prefix string) bool { return strings.HasPrefix(text, prefix+" ") })
				}
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("no message begins with %q; scripts rely on these prefixes", missing)
	}
}
