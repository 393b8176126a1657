package bootstrap

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// Limits for requests. They keep the largest roster, MaxPeers entries of about 1.6 KiB each, under
// the 4 MiB that gRPC accepts as one message.
const (
	DefaultGroup   = "default"
	MaxGroupLength = 64 // characters
	MaxPeers       = 1000
	MaxNameLength  = 64   // bytes
	MaxHostLength  = 253  // bytes; the limit of RFC 1035
	MaxProtocol    = 64   // bytes
	MaxLabels      = 16   // entries
	MaxLabelBytes  = 1024 // keys and values of one peer together
	MinLease       = 100 * time.Millisecond
	MaxLease       = 24 * time.Hour
)

// violations collects the invalid fields of a request.
type violations []*errdetails.BadRequest_FieldViolation

func (v *violations) add(field, format string, args ...any) {
	*v = append(*v, &errdetails.BadRequest_FieldViolation{Field: field, Description: fmt.Sprintf(format, args...)})
}

// err returns nil, or INVALID_ARGUMENT with a google.rpc.BadRequest that names each field.
func (v violations) err() error {
	if len(v) == 0 {
		return nil
	}
	var text []string
	for _, f := range v {
		text = append(text, f.GetField()+": "+f.GetDescription())
	}
	st := status.New(codes.InvalidArgument, strings.Join(text, "; "))
	if detailed, err := st.WithDetails(&errdetails.BadRequest{FieldViolations: v}); err == nil {
		st = detailed
	}
	return st.Err()
}

// InvalidField returns the error of a request with one invalid field.
func InvalidField(field, format string, args ...any) error {
	var v violations
	v.add(field, format, args...)
	return v.err()
}

// word matches names of groups and hosts.
var word = regexp.MustCompile(`^[a-zA-Z0-9._-]*$`)

// checkGroup returns the name of a group, or DefaultGroup if name is empty, with its violations.
func checkGroup(name string) (string, violations) {
	var v violations
	if len(name) > MaxGroupLength || !word.MatchString(name) {
		v.add("group", "must be 1 to %d of the characters a-z A-Z 0-9 . _ -", MaxGroupLength)
	}
	return cmp.Or(name, DefaultGroup), v
}

func (v *violations) id(field, id string) {
	// Parse also accepts other forms of a UUID, but the roster compares ids as text.
	if u, err := uuid.Parse(id); err != nil || u.String() != id {
		v.add(field, "must be a UUID in its usual form, of 36 characters in lower case")
	}
}

// peer checks a peer. field is its name in the request.
func (v *violations) peer(field string, p *bootstrapv1.Peer) {
	if p == nil {
		v.add(field, "must be set")
		return
	}
	v.id(field+".id", p.GetId())
	v.text(field+".name", p.GetName(), 1, MaxNameLength)
	if strings.TrimSpace(p.GetName()) != p.GetName() {
		v.add(field+".name", "must not begin or end with a space")
	}
	v.host(field+".host", p.GetHost())
	if p.GetPort() < 1 || p.GetPort() > 65535 {
		v.add(field+".port", "must be 1 to 65535, not %d", p.GetPort())
	}
	v.text(field+".protocol", p.GetProtocol(), 0, MaxProtocol)
	if t := p.GetJoinedAt(); t != nil && !t.IsValid() {
		v.add(field+".joined_at", "must be a valid time")
	}
	v.labels(field+".labels", p.GetLabels())
}

// text checks the length in bytes, and that the text is safe to print.
func (v *violations) text(field, s string, least, most int) bool {
	switch {
	case len(s) < least || len(s) > most:
		v.add(field, "must be %d to %d bytes, not %d", least, most, len(s))
	case !utf8.ValidString(s):
		v.add(field, "must be valid UTF-8")
	case strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		v.add(field, "must not contain control or invisible characters")
	default:
		return true
	}
	return false
}

// host checks an IP address or a host name that others can dial.
func (v *violations) host(field, host string) {
	// The zone of an IPv6 address can be any text, so check the text first.
	if !v.text(field, host, 1, MaxHostLength) {
		return
	}
	if addr, err := netip.ParseAddr(host); err == nil {
		if addr.IsUnspecified() || addr.IsMulticast() {
			v.add(field, "must be an address that others can dial, not %s", host)
		}
		return
	}
	if !word.MatchString(host) {
		v.add(field, "must be an IP address or a host name")
	}
}

func (v *violations) labels(field string, labels map[string]string) {
	if len(labels) > MaxLabels {
		v.add(field, "must be at most %d entries, not %d", MaxLabels, len(labels))
		return
	}
	total := 0
	for key, value := range labels {
		v.text(field, key, 1, MaxLabelBytes)
		v.text(field, value, 0, MaxLabelBytes)
		total += len(key) + len(value)
	}
	if total > MaxLabelBytes {
		v.add(field, "must be at most %d bytes together, not %d", MaxLabelBytes, total)
	}
}

// configFields are the paths that an update_mask may name.
var configFields = []string{"max_peers", "min_refill_candidates", "lease"}

// config checks an update of a configuration, and returns only the fields to change.
func (v *violations) config(c *bootstrapv1.Config, mask *fieldmaskpb.FieldMask) *bootstrapv1.Config {
	for _, path := range mask.GetPaths() {
		if !slices.Contains(configFields, path) {
			v.add("update_mask", "may name only %s, not %q", strings.Join(configFields, ", "), path)
		}
	}
	out := &bootstrapv1.Config{}
	// A mask names the fields to change. Without a mask, all fields that are set change.
	wanted := func(field string, isSet bool) bool {
		return slices.Contains(mask.GetPaths(), field) || isSet && len(mask.GetPaths()) == 0
	}
	if wanted("max_peers", c.GetMaxPeers() != 0) {
		out.MaxPeers = v.count("config.max_peers", c.GetMaxPeers())
	}
	if wanted("min_refill_candidates", c.GetMinRefillCandidates() != 0) {
		out.MinRefillCandidates = v.count("config.min_refill_candidates", c.GetMinRefillCandidates())
	}
	if wanted("lease", c.GetLease() != nil) {
		out.Lease = c.GetLease()
		lease := c.GetLease().AsDuration()
		if !c.GetLease().IsValid() || lease < MinLease || lease > MaxLease {
			v.add("config.lease", "must be %v to %v, not %v", MinLease, MaxLease, lease)
		}
	}
	return out
}

// count checks that n is a valid number of peers, and returns it.
func (v *violations) count(field string, n uint32) uint32 {
	if n < 1 || n > MaxPeers {
		v.add(field, "must be 1 to %d, not %d", MaxPeers, n)
	}
	return n
}
