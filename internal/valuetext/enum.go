package valuetext

import (
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file prints and parses integer types that have a String method, such as a state with the
// name "leader". Reflection cannot list the constants of a type. So to parse a name, it calls
// String on 0, 1, 2 and so on until the name comes up.

// maxEnum is the largest number that is tried in the search for a name.
const maxEnum = 1024

// enumCache caches the names of integer types that have a String method.
type enumCache map[reflect.Type]*enumNames

type enumNames struct {
	lowest map[string]int // the first number with each name
	next   int            // the first number that has not been tried
}

var lastNumber = regexp.MustCompile(`(-?\d+)\D*$`)

func isInteger(v reflect.Value) bool { return v.CanInt() || v.CanUint() }

// format returns the name of v, and an exact text that parses back to v. The two are equal unless
// the name also stands for another value. The exact text then adds the number, as in unknown(7).
func (e enumCache) format(v reflect.Value) (name, exact string) {
	name, ok := nameOf(v)
	if !ok {
		return decimalPlus(v, 0), decimalPlus(v, 0)
	}
	other := reflect.New(v.Type()).Elem()
	var ambiguous bool
	if setInteger(other, name) == nil || e.set(other, name) {
		ambiguous = !other.Equal(v)
	} else {
		// The name cannot be parsed, as with a rounded size. It is ambiguous if a neighbour of v
		// has it too.
		ambiguous = setIfNamed(other, decimalPlus(v, 1), name) || setIfNamed(other, decimalPlus(v, -1), name)
	}
	if ambiguous {
		return name, name + "(" + decimalPlus(v, 0) + ")"
	}
	return name, name
}

// set stores in v the value whose name is word, and reports whether there is one. It changes v even
// if there is none.
func (e enumCache) set(v reflect.Value, word string) bool {
	if e[v.Type()] == nil {
		e[v.Type()] = &enumNames{lowest: map[string]int{}}
	}
	for names := e[v.Type()]; ; names.next++ {
		if n, found := names.lowest[word]; found {
			return setInteger(v, strconv.Itoa(n)) == nil
		}
		if names.next > maxEnum || setInteger(v, strconv.Itoa(names.next)) != nil {
			return setFromDigits(v, word)
		}
		name, ok := nameOf(v)
		if _, found := names.lowest[name]; ok && !found {
			names.lowest[name] = names.next
		}
	}
}

// setFromDigits finds a value beyond maxEnum, by trying the number that its name contains, as in
// node-5000, 1f3a or 1.5s.
func setFromDigits(v reflect.Value, word string) bool {
	if match := lastNumber.FindStringSubmatch(word); match != nil {
		number := match[1]
		unsigned, hasDash := strings.CutPrefix(number, "-") // the dash of node-5000 is no minus sign
		if setIfNamed(v, number, word) || hasDash && setIfNamed(v, unsigned, word) {
			return true
		}
	}
	if n, err := strconv.ParseUint(word, 16, 64); err == nil && setIfNamed(v, fmt.Sprint(n), word) {
		return true
	}
	d, err := time.ParseDuration(word)
	return err == nil && setIfNamed(v, fmt.Sprint(int64(d)), word)
}

// setIfNamed sets v to the number in digits, and reports whether word is its name, or its exact
// text.
func setIfNamed(v reflect.Value, digits, word string) bool {
	if setInteger(v, digits) != nil {
		return false
	}
	name, ok := nameOf(v)
	return ok && (word == name || word == name+"("+digits+")")
}

// nameOf returns the result of v's String method. ok is false if that panics, as it often does for
// a number that is not a constant of the type.
func nameOf(v reflect.Value) (name string, ok bool) {
	defer func() { _ = recover() }()
	s, _ := reflect.TypeAssert[fmt.Stringer](v.Addr())
	return s.String(), true
}

// decimalPlus returns v+step in decimal.
func decimalPlus(v reflect.Value, step int64) string {
	if v.CanInt() {
		return strconv.FormatInt(v.Int()+step, 10)
	}
	return strconv.FormatUint(v.Uint()+uint64(step), 10) //nolint:gosec // a negative step wraps around, and subtracts
}
