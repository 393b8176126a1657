package house

import (
	"go/ast"
	"testing"
)

// maxLines is the maximum length of a hand-written file. Each file should have one subject. Most
// files have fewer than 250 lines.
const maxLines = 400

// TestFileLength checks that files are short enough to read at once.
func TestFileLength(t *testing.T) {
	t.Parallel()
	for _, p := range packages(t) {
		for _, file := range append(p.code(t), p.tests(t)...) {
			if ast.IsGenerated(file.ast) {
				continue
			}
			if lines := file.fset.File(file.ast.FileStart).LineCount(); lines > maxLines {
				t.Errorf("%s has %d lines, more than %d: split it by subject", file.name, lines, maxLines)
			}
		}
	}
}
