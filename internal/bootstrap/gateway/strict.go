package gateway

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/daemon"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// limitRequestBytes is the name of the setting for Options.MaxRequestBytes.
const limitRequestBytes = "max-request-bytes"

// check rejects everything that the transcoder would silently ignore, and names the field. It reads
// the body and puts it back.
func (h *handler) check(w http.ResponseWriter, req *http.Request, r route) error {
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, h.MaxRequestBytes))
	if tooLong := (*http.MaxBytesError)(nil); errors.As(err, &tooLong) {
		if h.LimitHit != nil {
			h.LimitHit(limitRequestBytes)
		}
		return daemon.Exceeded(limitRequestBytes, 0, fmt.Sprintf("the request has more than %d bytes", h.MaxRequestBytes))
	}
	if err != nil {
		return status.Errorf(codes.Canceled, "read the body: %v", err)
	}
	if err := checkQuery(req, r); err != nil {
		return err
	}
	if r.body == "" {
		if len(body) > 0 {
			return status.Errorf(codes.InvalidArgument, "%s %s takes no body: its fields are query parameters", r.verb, r.path)
		}
		return nil
	}
	// This check keeps out web pages of other sites: browsers do not let them send JSON without
	// permission from this server.
	declared := req.Header.Get("Content-Type")
	if t, _, err := mime.ParseMediaType(declared); err != nil || t != "application/json" {
		return status.Errorf(codes.InvalidArgument, "send the body with Content-Type: application/json, not %q", declared)
	}
	body = bytes.TrimPrefix(body, []byte("\ufeff")) // some editors add a byte order mark
	if len(bytes.TrimSpace(body)) == 0 {
		body = []byte("{}")
	}
	req.Body, req.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return checkJSON(body, r)
}

func checkQuery(req *http.Request, r route) error {
	values, err := url.ParseQuery(req.URL.RawQuery)
	if err != nil {
		return status.Errorf(codes.InvalidArgument, "query: %v", err)
	}
	var known []string
	for _, f := range r.parameters() {
		field := string(f.Name())
		known = append(known, field)
		var given []string
		for _, name := range []string{field, f.JSONName()} {
			given = append(given, values[name]...)
			delete(values, name)
		}
		if len(given) > 1 {
			return bootstrap.InvalidField(field, "was given more than once")
		}
		if !utf8.ValidString(strings.Join(given, "")) {
			return bootstrap.InvalidField(field, "must be valid UTF-8")
		}
		if len(given) == 1 && f.Kind() == protoreflect.Uint64Kind {
			if _, err := strconv.ParseUint(given[0], 10, 64); err != nil {
				return bootstrap.InvalidField(field, "must be a number from 0 to 2^64-1, not %q", given[0])
			}
		}
	}
	if len(values) == 0 {
		return nil
	}
	name := slices.Sorted(maps.Keys(values))[0]
	switch {
	case r.body == "*":
		return bootstrap.InvalidField(name, "%s %s takes its fields in the body, not as parameters", r.verb, r.path)
	case len(known) == 0:
		return bootstrap.InvalidField(name, "%s %s takes no parameters", r.verb, r.path)
	}
	return bootstrap.InvalidField(name, "unknown parameter; the parameters are %s", strings.Join(known, ", "))
}

func checkJSON(body []byte, r route) error {
	message, prefix := r.request(), ""
	if r.body != "*" {
		message, prefix = message.Fields().ByName(protoreflect.Name(r.body)).Message(), r.body+"."
	}
	err := protojson.Unmarshal(body, dynamicpb.NewMessage(message))
	if err == nil {
		return nil
	}
	if err := invalidField(body, message, prefix); err != nil {
		return err
	}
	return status.Errorf(codes.InvalidArgument, "body: %s", protojsonMessage(err))
}

// invalidField finds the field that makes a JSON object invalid, by trying each one alone. It
// returns nil if the JSON itself is invalid.
func invalidField(object []byte, d protoreflect.MessageDescriptor, prefix string) error {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := members[name]
		f := d.Fields().ByJSONName(name)
		if f == nil {
			f = d.Fields().ByTextName(name)
		}
		if f == nil {
			return bootstrap.InvalidField(prefix+name, "unknown field; the fields are %s", fieldNames(d))
		}
		alone, err := json.Marshal(map[string]json.RawMessage{name: value})
		if err != nil || protojson.Unmarshal(alone, dynamicpb.NewMessage(d)) == nil {
			continue
		}
		path := prefix + string(f.Name())
		if f.Message() != nil && !f.IsMap() {
			if err := invalidField(value, f.Message(), path+"."); err != nil {
				return err
			}
		}
		return bootstrap.InvalidField(path, "must be %s, not %s", expected(f), phrase.CutBytes(string(value), 60))
	}
	return nil
}

// expected describes the JSON that a field accepts.
func expected(f protoreflect.FieldDescriptor) string {
	if f.IsMap() {
		return "an object of strings"
	}
	if f.Message() != nil {
		switch f.Message().FullName() {
		case "google.protobuf.Duration":
			return `a time in seconds such as "30s"`
		case "google.protobuf.Timestamp":
			return `a time such as "2026-01-02T15:04:05Z"`
		}
		return "an object"
	}
	if f.Kind() == protoreflect.StringKind {
		return "a string"
	}
	return "a number from 0 to 4294967295" // all other fields in bodies are uint32
}

func fieldNames(d protoreflect.MessageDescriptor) string {
	var out []string
	for i := range d.Fields().Len() {
		out = append(out, string(d.Fields().Get(i).Name()))
	}
	return strings.Join(out, ", ")
}

// protojsonMessage returns the text of a protojson error with normal spaces. protojson varies its
// spaces, so that no program relies on the exact text.
func protojsonMessage(err error) string {
	text := strings.ReplaceAll(err.Error(), "\u00a0", " ")
	return strings.TrimPrefix(text, "proto: ")
}
