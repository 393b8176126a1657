package expect

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Path selects a value in JSON. Its steps are field names, indexes such as "[0]", and "[]" for each element.
type Path struct {
	Text  string
	Steps []string
}

var pathStep = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\.?([A-Za-z_][\w-]*|\[\d{0,6}\])`) })

// readPath parses paths such as ., name, [0].name, a.b[2] and peers[].name.
func readPath(text string) (Path, error) {
	p := Path{Text: text}
	for rest := text; rest != "" && p.Text != "."; {
		m := pathStep().FindStringSubmatch(rest)
		if m == nil {
			return p, fmt.Errorf("invalid JSON path %q; examples: . or [0].name", text)
		}
		p.Steps, rest = append(p.Steps, m[1]), rest[len(m[0]):]
	}
	return p, nil
}

// in returns the value at the path in doc, the JSON result of a command. unshown has what that JSON
// leaves out: an unambiguous spelling of the result, and whether it had unexported fields.
func (path Path) in(doc string, unshown command.Unshown) (v command.Variable, err error) {
	v.Text, err = find(doc, path)
	if err != nil && unshown.Fields {
		err = fmt.Errorf("%w; if it is unexported, export the field or use eval", err)
	}
	v.Exact, _ = find(unshown.Exact, path)
	return v, err
}

// find returns the value at a path in a JSON document. It returns strings without quotes, and other
// values as JSON.
func find(doc string, path Path) (value string, err error) {
	if doc == "" {
		return "", errors.New("the last command had no result")
	}
	raw := follow(json.RawMessage(doc), path.Steps)
	if raw == nil {
		return "", fmt.Errorf("missing %s in %s", path.Text, phrase.Shorten(doc))
	}
	if json.Unmarshal(raw, &value) == nil && string(raw) != "null" {
		return value, nil
	}
	return string(raw), nil
}

// follow returns the value that the steps lead to, or nil if there is none. The step "[]" applies
// the remaining steps to each element, so [].name lists the names of all elements.
func follow(raw json.RawMessage, steps []string) json.RawMessage {
	if raw == nil || len(steps) == 0 {
		return raw
	}
	var list []json.RawMessage
	isList := json.Unmarshal(raw, &list) == nil // null is an empty list
	switch step := steps[0]; {
	case step == "[]" && isList:
		return followEach(list, steps[1:])
	case step[0] == '[':
		if i, err := strconv.Atoi(strings.Trim(step, "[]")); err == nil && i < len(list) {
			return follow(list[i], steps[1:])
		}
		return nil
	}
	var object map[string]json.RawMessage
	_ = json.Unmarshal(raw, &object) // other values have no fields
	return follow(object[steps[0]], steps[1:])
}

func followEach(list []json.RawMessage, steps []string) json.RawMessage {
	found := phrase.Each(list, func(element json.RawMessage) string { return string(follow(element, steps)) })
	if slices.Contains(found, "") {
		return nil
	}
	return json.RawMessage("[" + strings.Join(found, ",") + "]")
}
