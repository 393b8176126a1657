package eval

import (
	"go/ast"
	"go/scanner"
	"go/token"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/app"
)

// This file implements Tab completion for Go code. It puts a placeholder name at the cursor, closes
// the open brackets, and parses the result. Then it infers the types in the syntax tree until it
// meets the placeholder. For "db.Be", it offers those fields and methods of db's type that begin
// with Be.

// cursor stands for the unfinished name while the code is parsed.
const cursor = "_cursor_"

// Complete offers names for the end of code. It follows only types, and calls nothing, because callers
// without the permission to run code can ask for it.
func (in *interpreter) Complete(code string) (offers []app.Suggestion, start int) {
	inName := func(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	before := strings.TrimRightFunc(code, inName)
	unfinishedName := code[len(before):]
	whole, body := parseUnfinished(before + cursor)
	if body == nil {
		return nil, len(before)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	c := &completer{frame: &frame{interpreter: in, code: whole}, scope: typesByName{}, offers: map[string]string{}}
	for name, v := range in.globals {
		c.scope[name] = v.Type()
		if dynamic(v).IsValid() {
			c.scope[name] = dynamic(v).Type()
		}
	}
	c.visit(body, nil)
	for _, name := range slices.Sorted(maps.Keys(c.offers)) {
		if strings.HasPrefix(name, unfinishedName) {
			offers = append(offers, app.Suggestion{Text: name, Description: c.offers[name]})
		}
	}
	return offers, len(before)
}

// parseUnfinished parses code that the user is still typing. It tries endings that close the open
// brackets, and that add the missing block of an "if" or a "for". body is nil if none works.
func parseUnfinished(code string) (whole string, body *ast.BlockStmt) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, 0)
	closers := ""
	for _, tok, _ := s.Scan(); tok != token.EOF && len(closers) < maxNesting; _, tok, _ = s.Scan() {
		switch tok {
		case token.LPAREN, token.LBRACK, token.LBRACE:
			closer := tok - token.LPAREN + token.RPAREN // package token lists ( [ { and ) ] } in the same order
			closers = closer.String() + closers
		case token.RPAREN, token.RBRACK, token.RBRACE:
			closers = strings.TrimPrefix(closers, tok.String())
		}
	}
	endings := []string{closers}
	for i := range len(closers) + 1 {
		// These finish "if x", "if x := y", "for i := 0; x" and "for i := x".
		for _, block := range []string{"{}", ";_{}", ";{}", ";;{}"} {
			endings = append(endings, closers[:i]+block+closers[i:])
		}
	}
	for _, ending := range endings {
		if body, err := parse(code + ending); err == nil {
			return code + ending, body
		}
	}
	return "", nil
}

type typesByName = map[string]reflect.Type

// completer infers types up to the cursor. An unknown type is any.
type completer struct {
	frame  *frame
	scope  typesByName       // the variables; a global may have a name with a dot, such as pkg.Name
	offers map[string]string // the descriptions, by name
}

// offer adds an offer for each of the names that begins with prefix, and cuts that prefix off.
func (c *completer) offer(prefix string, names typesByName) {
	for name, t := range names {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			c.offers[rest] = typeText(t)
		}
	}
}

// visit returns the types of a node's values, at least one. hint is the type that the surrounding
// code expects, or nil. If the node has a mistake, its type is any, and completion goes on.
func (c *completer) visit(n ast.Node, hint reflect.Type) (types []reflect.Type) {
	switch n.(type) {
	case *ast.BlockStmt, *ast.IfStmt, *ast.ForStmt, *ast.RangeStmt, *ast.FuncLit:
		defer func(outer typesByName) { c.scope = outer }(maps.Clone(c.scope))
	}
	_ = c.frame.catch(n, func() { types = c.infer(n, hint) })
	if len(types) == 0 || types[0] == nil {
		return []reflect.Type{anyType}
	}
	return types
}

func (c *completer) typeOf(e ast.Expr) reflect.Type { return c.visit(e, nil)[0] }

// infer does the work of visit, and collects offers when it meets the cursor. It may panic on wrong
// code.
func (c *completer) infer(n ast.Node, hint reflect.Type) []reflect.Type {
	switch n := n.(type) {
	case *ast.Ident:
		if n.Name == cursor {
			maps.Copy(c.offers, builtins)
			for name := range c.frame.standard {
				pkg, _, _ := strings.Cut(name, ".")
				c.offers[pkg] = "package"
			}
			c.offer("", c.scope)
		}
		return []reflect.Type{c.scope[n.Name]}
	case *ast.SelectorExpr:
		return []reflect.Type{c.selector(n)}
	case *ast.CallExpr:
		return c.call(n)
	case *ast.CompositeLit:
		return []reflect.Type{c.composite(n, hint)}
	case *ast.IndexExpr:
		c.visit(n.Index, nil)
		container := pointee(c.typeOf(n.X))
		return partsOf(container)[:1] // the type of its elements
	case *ast.UnaryExpr:
		if n.Op == token.ARROW {
			return partsOf(c.typeOf(n.X)) // a channel's only part is its element type
		}
		return c.visit(n.X, hint) // a pointer has the members of its variable
	case *ast.FuncLit:
		c.function(n, hint)
	case *ast.AssignStmt:
		c.assignment(n)
	case *ast.RangeStmt:
		c.define([]ast.Expr{n.Key, n.Value}, rangeTypes(c.typeOf(n.X)))
		c.visit(n.Body, nil)
	default: // parentheses, slices and most operators have the type of their first operand
		var types []reflect.Type
		ast.Inspect(n, func(child ast.Node) bool {
			if child != n && child != nil {
				types = append(types, c.visit(child, nil)[0])
			}
			return child == n
		})
		return types[:min(1, len(types))]
	}
	return nil
}

func (c *completer) selector(e *ast.SelectorExpr) reflect.Type {
	members := membersOf(c.typeOf(e.X))
	if pkg := nameOf(e.X); e.Sel.Name == cursor {
		if c.scope[pkg] == nil {
			c.offerPackage(pkg + ".")
		}
		c.offer("", members)
		c.offer(pkg+".", c.scope)
	}
	if t := c.scope[nameOf(e)]; t != nil {
		return t
	}
	if v, ok := c.frame.standard[nameOf(e)]; ok && members[e.Sel.Name] == nil { // such as time.Second
		return typeOf(v)
	}
	return members[e.Sel.Name]
}

// offerPackage offers the names of a package: its predeclared values and types, and its types that
// are reachable from the variables. prefix is the package's name and a dot.
func (c *completer) offerPackage(prefix string) {
	add := func(name, description string) {
		if rest, ok := strings.CutPrefix(name, prefix); ok && token.IsExported(rest) {
			c.offers[rest] = description
		}
	}
	for name, v := range c.frame.standard {
		add(name, typeText(typeOf(v)))
	}
	for name, t := range standardTypes {
		add(name, "type "+t.Kind().String())
	}
	for name, types := range c.frame.types.byName {
		add(name, "type "+types[0].Kind().String())
	}
}

// call returns the result types of a call. It visits each argument with its parameter's type as the
// hint. Contexts are skipped, because code may omit them.
func (c *completer) call(e *ast.CallExpr) (results []reflect.Type) {
	var params, given []reflect.Type
	if t := c.typeOf(e.Fun); t.Kind() == reflect.Func {
		params, results = slices.Collect(t.Ins()), slices.Collect(t.Outs())
		if t.IsVariadic() {
			params[len(params)-1] = params[len(params)-1].Elem()
		}
	}
	params = slices.DeleteFunc(params, func(t reflect.Type) bool { return t == contextType })
	for _, arg := range e.Args {
		hint := anyType
		if len(params) > 0 {
			hint = params[0]
		}
		t := c.visit(arg, hint)[0]
		given = append(given, t)
		passesContext := t.Implements(contextType) || nameOf(arg) == "ctx"
		if !passesContext && len(params) > 1 { // the last parameter stays, because it may be variadic
			params = params[1:]
		}
	}
	if name := nameOf(e.Fun); c.scope[name] == nil && len(e.Args) > 0 {
		switch name {
		case "make", "new":
			return []reflect.Type{c.resolveType(e.Args[0], nil)}
		case "append", "min", "max":
			return []reflect.Type{given[0]}
		}
	}
	return results
}

func (c *completer) function(e *ast.FuncLit, hint reflect.Type) {
	for i, p := range inputsOf(e) {
		c.scope[p.name] = anyType
		if hint != nil && hint.Kind() == reflect.Func && i < hint.NumIn() {
			c.scope[p.name] = hint.In(i)
		} else if p.typeExpr != nil {
			c.scope[p.name] = c.resolveType(p.typeExpr, nil)
		}
	}
	c.visit(e.Body, nil)
}

// resolveType returns the named type that e spells or points to. For any other type, such as a
// slice or a map, it returns hint or any. It must not create types, because package reflect never
// frees them.
func (c *completer) resolveType(e ast.Expr, hint reflect.Type) reflect.Type {
	if pointer, ok := e.(*ast.StarExpr); ok {
		e = pointer.X
	}
	if nameOf(e) != "" {
		return c.frame.namedType(e, hint)
	}
	if hint != nil {
		return hint
	}
	return anyType
}

func (c *completer) composite(e *ast.CompositeLit, hint reflect.Type) reflect.Type {
	t := c.resolveType(e.Type, hint)
	for _, element := range e.Elts {
		inner := anyType
		if parts := partsOf(t); len(parts) > 0 {
			inner = parts[0] // the element type
		}
		switch pair, keyed := element.(*ast.KeyValueExpr); {
		case pointee(t).Kind() == reflect.Struct && keyed:
			c.visit(pair.Value, fieldsOf(t)[nameOf(pair.Key)])
		case pointee(t).Kind() == reflect.Struct && nameOf(element) == cursor:
			c.offer("", fieldsOf(t))
		default:
			c.visit(element, inner)
		}
	}
	return t
}

func (c *completer) assignment(s *ast.AssignStmt) {
	var types []reflect.Type
	for i, e := range s.Rhs {
		// Only the last expression may have several values. [:i] drops those of the previous one.
		types = append(types[:i], c.visit(e, c.typeOf(s.Lhs[i]))...)
	}
	if s.Tok == token.DEFINE {
		c.define(s.Lhs, types)
	}
}

func (c *completer) define(names []ast.Expr, types []reflect.Type) {
	for i, e := range names {
		if name := nameOf(e); name != "" && name != "_" {
			c.scope[name] = anyType
			if i < len(types) {
				c.scope[name] = types[i]
			}
		}
	}
}

func rangeTypes(t reflect.Type) []reflect.Type {
	switch t.Kind() {
	case reflect.Map:
		return []reflect.Type{t.Key(), t.Elem()}
	case reflect.Slice, reflect.Array:
		return []reflect.Type{basicTypes["int"], t.Elem()}
	case reflect.Func:
		return slices.Collect(t.In(0).Ins())
	}
	return partsOf(t)
}
