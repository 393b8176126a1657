package event

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file shows events as a kind with named text fields, so that test suites and filters can
// match them. The body of an event is the protobuf message in its oneof field "what". An
// application's own events have the body Custom, which already has a kind and fields.

// Kind returns the kind of an event for suites and filters. It is the name of the field of
// Event.what, such as "joined" or "message", or the kind that an application chose. An event
// without a body has the kind "".
func Kind(e *eventv1.Event) string {
	if c := e.GetCustom(); c != nil {
		return c.GetKind()
	}
	if f := body(e); f != nil {
		return string(f.Name())
	}
	return ""
}

// Fields returns the fields of an event's body as text. Unset fields have their zero value,
// such as "" or "0".
func Fields(e *eventv1.Event) map[string]string {
	if c := e.GetCustom(); c != nil {
		return c.GetFields()
	}
	f := body(e)
	if f == nil {
		return nil
	}
	m := e.ProtoReflect().Get(f).Message()
	out := make(map[string]string)
	for _, fd := range textFields(m.Descriptor()) {
		out[string(fd.Name())] = text(fd, m.Get(fd))
	}
	return out
}

// Kinds returns the names of all kinds in the schema, with the names of their fields.
func Kinds() map[string][]string {
	out := make(map[string][]string)
	kinds := bodies().Fields()
	for i := range kinds.Len() {
		var names []string
		for _, fd := range textFields(kinds.Get(i).Message()) {
			names = append(names, string(fd.Name()))
		}
		out[string(kinds.Get(i).Name())] = names
	}
	return out
}

// IsText reports whether the schema defines a field of a kind as a string.
func IsText(kind, field string) bool {
	body := bodies().Fields().ByName(protoreflect.Name(kind))
	if body == nil {
		return false
	}
	fd := body.Message().Fields().ByName(protoreflect.Name(field))
	return fd != nil && fd.Kind() == protoreflect.StringKind
}

// textFields returns the fields of a body, except those that have fields of their own.
func textFields(m protoreflect.MessageDescriptor) (out []protoreflect.FieldDescriptor) {
	for i := range m.Fields().Len() {
		if fd := m.Fields().Get(i); fd.Message() == nil || fd.IsList() {
			out = append(out, fd)
		}
	}
	return out
}

// body returns the field of Event.what that is set, or nil.
func body(e *eventv1.Event) protoreflect.FieldDescriptor {
	return e.ProtoReflect().WhichOneof(bodies())
}

func bodies() protoreflect.OneofDescriptor {
	return (*eventv1.Event)(nil).ProtoReflect().Descriptor().Oneofs().ByName("what")
}

// text formats the value of a field. Lists are joined with commas, and the sides of a fault with
// "|", as in "a,b|c".
func text(fd protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if !fd.IsList() {
		return v.String()
	}
	parts, between := make([]string, v.List().Len()), ","
	for i := range parts {
		item := v.List().Get(i)
		if fd.Message() == nil {
			parts[i] = item.String()
		} else if side, ok := item.Message().Interface().(*eventv1.Side); ok {
			parts[i], between = strings.Join(side.GetNames(), ","), "|"
		}
	}
	return strings.Join(parts, between)
}

// ReplaceInvalid replaces invalid UTF-8 in the body of an event.
func ReplaceInvalid(e *eventv1.Event) {
	if f := body(e); f != nil {
		m := e.ProtoReflect().Get(f).Message().Interface()
		text, _ := json.Marshal(m) // unlike protojson, it replaces invalid UTF-8
		proto.Reset(m)
		_ = json.Unmarshal(text, m)
	}
}

// Line returns an event as one line for people: its kind and the fields that are not empty.
// Only events of applications show fields that are 0. Text with special characters is quoted.
func Line(e *eventv1.Event) string {
	fields := Fields(e)
	if e.GetFault() != nil { // the rule says what the other fields say
		fields = map[string]string{"rule": fields["rule"], "active": fields["active"]}
	}
	out := Kind(e)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		v := fields[name]
		if v == "" || v == "0" && e.GetCustom() == nil {
			continue
		}
		if strings.ContainsFunc(v, func(r rune) bool { return !unicode.IsPrint(r) || unicode.IsSpace(r) || r == '"' }) {
			v = strconv.Quote(v)
		}
		out += " " + name + "=" + v
	}
	return out
}
