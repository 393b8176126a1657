package app

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/valuetext"
)

// Methods turns the exported methods of a type into commands, as [Func] would. With the group "raft",
// LastIndex becomes "raft last-index". of says whose methods they call:
//
//	app.Methods("raft", r)                                           // this value
//	app.Methods("raft", (*raft.Raft)(nil))                           // the value that New starts
//	app.Methods("raft", func(n *Node) *raft.Raft { return n.raft })  // a part of that value
//
// "help raft" shows the signatures, and names the methods that cannot be commands. A method that returns
// a future, with the method Error() error, waits for it, and shows only its error.
// Another command with the same name replaces a method.
//
// In a program that calls Methods, the linker keeps the exported methods of all types.
func Methods(group string, of any) []Spec {
	source, err := newSource(reflect.ValueOf(of))
	if err != nil {
		return []Spec{{Name: group, fn: &commandFunc{name: "app.Methods", err: err}}}
	}
	var specs []Spec
	var skipped Record
	taken := []string{"start", "stop", "close", "skipped"} // the lifecycle belongs to the application
	for method := range source.receiverType.Methods() {
		name := commandWord(method.Name)
		spec := source.command(group+" "+name, method)
		switch {
		case !method.IsExported():
		case name == "" || slices.Contains(taken, name):
			skipped = append(skipped, Field{method.Name, "the name is not available; choose one with app.Func, or " + useEval})
		case spec.fn.err != nil:
			skipped = append(skipped, Field{method.Name, spec.fn.err.Error() + "; " + useEval})
		default:
			specs, taken = append(specs, spec), append(taken, name)
		}
	}
	if len(skipped) > 0 {
		specs = append(specs, skippedCommand(group, skipped))
	}
	return specs
}

const useEval = "call it with eval (package app/eval)"

// WithoutReplacedMethods returns a copy of specs without those commands of [Methods] whose name
// another command also has. [New] and the peer call it, so an application does not have to.
func WithoutReplacedMethods(specs []Spec) []Spec {
	joined := func(name string) string { return strings.ReplaceAll(name, " ", "") } // "dbset" means "db set"
	taken := map[string]bool{}
	for _, s := range specs {
		if s.method {
			continue
		}
		for _, name := range slices.Concat([]string{s.Name}, s.Aliases, s.OldNames) {
			taken[joined(name)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(specs), func(s Spec) bool { return s.method && taken[joined(s.Name)] })
}

// skippedCommand returns the command "GROUP skipped", which lists the methods that cannot be
// commands, each with its reason.
func skippedCommand(group string, skipped Record) Spec {
	var names []string
	for _, f := range skipped {
		names = append(names, f.Name)
	}
	summary := "say why these methods are not commands: " + strings.Join(names, ", ")
	spec := Func(group+" skipped", summary, func() Record { return skipped })
	spec.Everyday = false
	return spec
}

// methodSource finds the value whose methods are called.
type methodSource struct {
	receiverType reflect.Type
	// needs has the type of the application's value if get needs that value. Otherwise it is empty.
	needs []reflect.Type
	// get returns the receiver. Its argument has one value for each type in needs.
	get func(needed []reflect.Value) reflect.Value
}

// newSource interprets the argument "of" of Methods: a function, a nil pointer or a value.
func newSource(v reflect.Value) (s methodSource, err error) {
	switch {
	case !v.IsValid():
		return s, errors.New("nil has no type; write (*T)(nil)")
	case v.Kind() == reflect.Func && v.Type().NumIn() <= 1 && v.Type().NumOut() == 1:
		s.receiverType, s.needs = v.Type().Out(0), slices.Collect(v.Type().Ins())
		s.get = func(needed []reflect.Value) reflect.Value { return v.Call(needed)[0] }
	case v.Kind() == reflect.Pointer && v.IsNil():
		s.receiverType, s.needs = v.Type(), []reflect.Type{v.Type()}
		s.get = func(needed []reflect.Value) reflect.Value { return needed[0] }
	default:
		s.receiverType, s.get = v.Type(), func([]reflect.Value) reflect.Value { return v }
	}
	if s.receiverType.NumMethod() == 0 {
		return s, fmt.Errorf("%s has no exported methods", s.receiverType)
	}
	return s, nil
}

// command returns the command for one method. It wraps the method in an ordinary function, whose
// first parameter is the application's value if that is needed to find the receiver.
func (s methodSource) command(name string, method reflect.Method) Spec {
	signature := method.Type
	if s.receiverType.Kind() != reflect.Interface { // leave out the receiver
		signature = reflect.Zero(s.receiverType).Method(method.Index).Type()
	}
	paramTypes := slices.AppendSeq(slices.Clone(s.needs), signature.Ins())
	wrapperType := reflect.FuncOf(paramTypes, slices.Collect(signature.Outs()), signature.IsVariadic())
	wrapper := reflect.MakeFunc(wrapperType, func(in []reflect.Value) []reflect.Value {
		needed, args := in[:len(s.needs)], in[len(s.needs):]
		return call(s.get(needed).Method(method.Index), args)
	})
	f := &commandFunc{name: method.Name, value: wrapper}
	summary := method.Name + strings.TrimPrefix(signature.String(), "func")
	spec := f.spec(name, summary, paramsOf(signature))
	spec.method = true
	return spec
}

// paramsOf names the arguments after their types, because reflection does not know their names.
func paramsOf(signature reflect.Type) (params []Param) {
	count := map[string]int{}
	for _, t := range argumentTypes(signature) {
		name := cmp.Or(commandWord(valuetext.WithoutPointers(t).Name()), "value")
		if count[name]++; count[name] > 1 {
			name = fmt.Sprint(name, "-", count[name])
		}
		params = append(params, Param{Name: name})
	}
	return params
}

// commandWord turns LeaderWithID into leader-with-id. It returns "" if a command cannot have the name.
func commandWord(name string) string {
	if !regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]*$`).MatchString(name) {
		return ""
	}
	// A word begins at a capital after a lower-case letter or a digit (groups 1 and 2), or after an
	// acronym, as in TLSConfig (groups 3 and 4).
	boundary := regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z]{2})`)
	for boundary.MatchString(name) { // matches can overlap
		name = boundary.ReplaceAllString(name, "$1$3-$2$4")
	}
	return strings.ToLower(name)
}
