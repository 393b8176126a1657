package program

import (
	"regexp"
	"slices"
)

// uses reports whether the command's line or headers contain the placeholder of a parameter. If
// not, the argument is appended to the line.
func (c Command) uses(param string) bool {
	return slices.Concat(c.Line, c.Headers).Has(Parameter(param))
}

// QuoteAdvice returns a warning if single quotes keep a parameter from being replaced, as in
// "command get key = client '$key'". Otherwise it returns "". That is probably a mistake, but not
// an error: a server may expect such a text, and a shell may find the variable in its environment.
func (c Command) QuoteAdvice() string {
	has := func(pattern string) bool {
		return slices.ContainsFunc(slices.Concat(c.Line, c.Headers), regexp.MustCompile(pattern).MatchString)
	}
	for _, param := range c.Params {
		name, start := regexp.QuoteMeta(param), "single quotes keep $"+param+" literal in the command "+c.Name
		switch {
		case !has(`\$(` + name + `\b|\{` + name + `\})`):
		case c.Line.IsRequest():
			return start + `; use double quotes, or write JSON without quotes around it, as in {"key":"$` + param + `"}`
		case !c.uses(param) && !has(`\b`+name+`=`): // otherwise a script has a variable of this name
			return start + ", and its argument is appended; use double quotes"
		}
	}
	return ""
}
