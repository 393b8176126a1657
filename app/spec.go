package app

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/lib/quantity"
)

// Spec describes a command. The console, completion, help, scripts, suites, HELP.md and the Exec
// RPC use it. [Func] makes one from any function.
type Spec struct {
	// Name is one or two lower-case words. Users may write "member list" or "memberlist".
	Name string
	// Aliases are other names, with one or two words.
	Aliases []string
	// OldNames work like Aliases, but help and completion omit them.
	OldNames []string
	// Group is the heading in help. The default is the first word of Name.
	Group string
	// Summary is one line in lower case, without a full stop. Required.
	Summary string
	// Detail is more help, for "help NAME". Line breaks at the end of a sentence or before an
	// indented line are kept. All others are ignored.
	Detail string
	// Example is a complete command line that works. The default is Name.
	Example string
	// Everyday commands are the ones that people need first. "help" shows only these, and
	// completion offers them first.
	Everyday bool
	// Params are the positional arguments, required ones first.
	Params []Param
	// Flags are the named arguments: --name VALUE, --name=VALUE, or --name for a Bool.
	Flags []Flag
	// Local commands use the user's terminal or files. Remote callers and suites cannot run them.
	Local bool
	// Run runs the command. It returns when ctx is done. It writes progress to env.Out, never to
	// os.Stdout. The result is nil, a string, a number, a bool, a Table, a Record or a List.
	Run func(ctx context.Context, env *Env, args Args) (any, error)

	fn     *commandFunc       // set by Func, for Err
	opener *interpreterOpener // set by Interpreted
	method bool               // set by Methods
}

// Kind is the kind of an argument. It decides how the argument is checked and completed.
type Kind string

// The kinds of arguments.
const (
	// Text is any word. A repeated Text parameter takes the rest of the line, including | and >.
	Text Kind = "text"
	// Word is any word. After a repeated Word parameter, flags, | and > keep their meaning.
	Word Kind = "word"
	// Int is a whole number, 0 or larger.
	Int Kind = "int"
	// Bool is true or false. A flag of this kind needs no value.
	Bool Kind = "bool"
	// Duration is a time such as 300ms, 1.5s or 2m. A number without a unit is in seconds.
	Duration Kind = "duration"
	// MemberName is the name of a member of the group.
	MemberName Kind = "member"
	// HostPort is an address such as 127.0.0.1:7700.
	HostPort Kind = "addr"
	// File is a path.
	File Kind = "file"
	// Enum is one of the Values of the Param or Flag.
	Enum Kind = "enum"
	// CommandName is the name of a command.
	CommandName Kind = "command"
	// Line is another command with its arguments. Only the last Param may be a Line.
	Line Kind = "line"
	// Raw is the rest of the line as typed, with quotes and $. Only the last Param may be Raw.
	Raw Kind = "raw"
	// Code is the rest of the line as Go code. It must be the only argument. Outside its strings, $NAME
	// becomes a string literal. Remote callers need the peer's --allow-shell. See package eval.
	Code Kind = "code"
)

// Param is a positional argument.
type Param struct {
	// Name is lower case.
	Name     string
	Kind     Kind
	Optional bool
	// Repeated parameters take all remaining words. Only the last Param may be repeated. After the
	// first word of a repeated Text, flags are text too.
	Repeated bool
	// Values are the values of an Enum.
	Values []string
	// Complete returns more values for completion, and for a MemberName all of them. It must answer at
	// once, from memory.
	Complete func() []Suggestion
	// CompleteAfter is like Complete, and gets the values of the parameters before this one.
	CompleteAfter func(before []string) []Suggestion
	// CompleteCode gets the Code before the cursor. An offer replaces the text from the offset start on.
	CompleteCode func(code string) (offers []Suggestion, start int)
	// Check rejects a wrong word before the command runs, also when a suite is checked. It may be nil.
	Check func(word string) error
	// Exact is set by [Func]. A variable that holds a result has the text that users see, such as
	// ff01, and may have an unambiguous text too, such as bytes(hex:ff01). Exact names the form of
	// unambiguous text that this parameter gets in place of the visible one.
	Exact string
}

// Flag is a named argument.
type Flag struct {
	// Name has no dashes.
	Name string
	// Short is one letter: -n VALUE is then the same as --name VALUE.
	Short   string
	Kind    Kind
	Default string
	Summary string
	// Values and Complete work as in a Param.
	Values   []string
	Complete func() []Suggestion
}

// Suggestion is a word that completion offers.
type Suggestion struct {
	Text        string
	Description string
}

// Env is the environment of a running command.
type Env struct {
	// Out takes text for the user. Whole lines appear above a live prompt.
	Out io.Writer
	// Remote is true unless the command comes from the peer's own console or script.
	Remote bool
	// Talk starts a conversation at the user's prompt: each typed line becomes the last argument of
	// command, and /COMMAND runs another command. Talk is nil if there is no prompt.
	Talk func(command string)
	// Members is Peer.Members. It is set if the command has a parameter of the kind MemberName.
	Members func() []Member
}

// Args are the checked arguments of a call. All methods except Has panic if the Spec has no
// argument with that name.
type Args struct {
	values map[string][]string
	set    map[string]bool
}

// NewArgs returns arguments, for the parser and for tests. values has the values of all parameters
// and flags. set has the names of the arguments that the user gave.
func NewArgs(values map[string][]string, set map[string]bool) Args {
	return Args{values: values, set: set}
}

// Has reports whether the user gave the argument.
func (a Args) Has(name string) bool { return a.set[name] }

// All returns every word of a repeated argument.
func (a Args) All(name string) []string {
	v, ok := a.values[name]
	if !ok {
		panic("app: command reads an argument it does not declare: " + name)
	}
	return v
}

// String returns the value, or the default, or "".
func (a Args) String(name string) string {
	v := a.All(name)
	if len(v) == 0 {
		return ""
	}
	return v[0]
}

// Int returns the value of an Int, or 0.
func (a Args) Int(name string) int {
	n, _ := strconv.Atoi(a.String(name))
	return n
}

// Bool returns the value of a Bool, or false.
func (a Args) Bool(name string) bool {
	b, _ := strconv.ParseBool(a.String(name))
	return b
}

// Duration returns the value of a Duration, or 0.
func (a Args) Duration(name string) time.Duration {
	d, _ := ParseDuration(a.String(name))
	return d
}

// ParseDuration is like time.ParseDuration, but rejects negative values and allows spaces, as in
// "5 s". A number without a unit is in seconds.
func ParseDuration(s string) (time.Duration, error) {
	d, err := quantity.Duration(s)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%q is not a duration such as 300ms, 1.5s or 2m", s)
	}
	return d, nil
}
