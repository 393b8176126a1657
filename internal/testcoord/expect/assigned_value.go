package expect

import (
	"fmt"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// CutJSONPath splits "COMMAND … [json PATH]" into the command and the path. Without these two
// words, the path is zero.
func CutJSONPath(l words.Line) (rest words.Line, path words.Value[Path], err error) {
	n := len(l.Words)
	if n < 3 || !l.Is(n-2, "json") {
		return l, path, nil
	}
	path, err = words.Word(l, n-1, "", readPath)
	return l.Part(0, n-2), path, err
}

// Pick returns the value that an assignment takes from a reply. The zero Path takes the whole result,
// or else the output. Any other path returns an error if its field is missing or null.
func (path Path) Pick(r record.Reply) (command.Variable, error) {
	whole := record.Plain(r.Result, r.Output)
	if path.Text == "" {
		return command.Variable{Text: whole, Exact: record.Plain(r.Unshown.Exact, "")}, nil
	}
	doc := jsonOf(r)
	if string(follow([]byte(doc), path.Steps)) == "null" {
		return command.Variable{}, fmt.Errorf("%s is null in %s", path.Text, phrase.Shorten(whole))
	}
	return path.in(doc, r.Unshown)
}
