package eval

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
)

// wrapper is put before the typed code. Go's parser has no entry point for a list of statements, so
// they are parsed as the body of a function literal.
const wrapper = "func(){"

// maxNesting limits the depth of the syntax tree, and maxDepth that of calls and of printed values.
// They keep the stack far below the size at which Go ends the process.
const maxNesting, maxDepth = 100, 500

// maxCalls limits the running function literals of all goroutines.
const maxCalls = 20_000

// offsetOf converts a position of the parser to an offset in the typed code.
func offsetOf(pos token.Pos) int { return int(pos) - 1 - len(wrapper) }

func checkSyntax(code string) error {
	_, err := parse(code)
	return err
}

// parse parses typed code. It rejects the parts of Go that the interpreter does not support, so
// that such a line fails before any of it has run.
func parse(code string) (*ast.BlockStmt, error) {
	parsed, err := parser.ParseExprFrom(token.NewFileSet(), "", wrapper+code+"\n}", parser.SkipObjectResolution)
	if list, ok := errors.AsType[scanner.ErrorList](err); ok {
		e := &codeError{code: code, offset: list[0].Pos.Offset - len(wrapper), message: "syntax error: " + list[0].Msg}
		if e.offset >= len(code) {
			e.message = "syntax error: unexpected end of the code"
		}
		return nil, e
	}
	function, ok := parsed.(*ast.FuncLit)
	if !ok {
		return nil, &codeError{code: code, message: "syntax error: unmatched }"}
	}
	ast.PreorderStack(function.Body, nil, func(n ast.Node, parents []ast.Node) bool {
		if why := unsupported(n, parents); why != "" && err == nil {
			err = &codeError{code: code, offset: offsetOf(n.Pos()), message: why}
		}
		return err == nil
	})
	return function.Body, err
}

// unsupported returns why a node is outside the grammar, or "".
func unsupported(n ast.Node, parents []ast.Node) string {
	if len(parents) > maxNesting {
		return "the code is nested too deeply"
	}
	switch n := n.(type) {
	case *ast.DeclStmt:
		return "declarations are not supported; write: x := VALUE"
	case *ast.SwitchStmt, *ast.TypeSwitchStmt:
		return `"switch" is not supported; use "if"`
	case *ast.GoStmt, *ast.DeferStmt, *ast.SelectStmt, *ast.LabeledStmt:
		return "this statement is not supported; write a function in the application, and pass it to eval.Command"
	case *ast.TypeAssertExpr:
		return "type assertions are not supported; omit this one, because eval uses the dynamic type"
	case *ast.IndexListExpr:
		return "type arguments are not supported; pass the instantiated function to eval.Command"
	case *ast.BranchStmt:
		if n.Label != nil || n.Tok != token.BREAK && n.Tok != token.CONTINUE || !inLoop(parents) {
			return `only "break" and "continue" are supported, in a loop and without a label`
		}
	case *ast.BasicLit:
		if n.Kind == token.IMAG {
			return "complex numbers are not supported"
		}
	}
	return ""
}

func inLoop(parents []ast.Node) (inside bool) {
	for _, parent := range parents {
		switch parent.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			inside = true
		case *ast.FuncLit:
			inside = false
		}
	}
	return inside
}
