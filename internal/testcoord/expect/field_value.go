package expect

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/network/nat"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file validates and normalizes the value in a field test, such as level>=warn or ok=yes.

// vias are the ways in which a traced message can be sent, and "" for a message that is not traced.
// gossipWays are the two transports of the membership protocol.
var (
	levels       = []string{"trace", "debug", "info", "warn", "error"}
	booleans     = []string{"true", "false"}
	vias         = []string{event.ViaSend, event.ViaBroadcast, event.ViaPacket, event.ViaNode, ""}
	gossipWays   = []string{"packets", "streams"}
	networkKinds = network.FaultKinds()
)

// enumValues lists the possible values of enumerated fields and labels, by event kind or metric
// name.
var enumValues = map[string]map[string][]string{
	"sent": {"via": vias}, "message": {"via": vias}, "dropped": {"via": vias},
	"net_trace": {
		"what": {"opened", "refused", "dropped"}, "protocol": {"tcp", "udp"},
		"reason": append(phrase.Each(nat.Reasons, func(r nat.Reason) string { return string(r) }), ""),
	},
	"log_line": {"level": append(slices.Clone(levels), "")},
	"command":  {"ok": booleans},
	"data":     {"deleted": booleans},
	"fault": {
		"active": booleans, "one_way": booleans,
		"kind": event.FaultKinds(),
	},

	"members":                 {"state": States},
	"gossip_bytes_sent_total": {"over": gossipWays}, "gossip_bytes_received_total": {"over": gossipWays},
	"fault_hits": {"kind": networkKinds}, "fault_lost": {"kind": networkKinds},
}

// enumAliases lists alternative spellings of some enumValues.
var enumAliases = map[string][]string{
	"trace": {"trc"}, "debug": {"dbg"}, "info": {"inf"}, "warn": {"warning", "wrn"}, "error": {"err"},
	"true": {"yes", "1"}, "false": {"no", "0"}, event.ViaSend: {"post"},
}

// integerFields are the fields of peerlab's events that have whole numbers.
var integerFields = []string{"seq", "hop", "size", "port", "count", "duration_ns", "revision", "max_peers"}

// normalize converts the value of a test to the format of its field. It returns an error if the
// field can never have that value.
func (t *Test) normalize(s testSubject, col int) error {
	if values := enumValues[s.name][t.Field]; values != nil && s.hasKnownFields() {
		return t.matchEnum(values, col)
	}
	if t.Field == "level" && t.isOrdering() && !isNumber(t.Want) && event.LevelNamed(t.Want) != "" {
		return t.chooseLevels(event.LevelNamed(t.Want), col)
	}
	// builtIn is set for a field of one of peerlab's own events, whose type is known.
	builtIn := s.hasKnownFields() && s.isEvent()
	integerField := builtIn && slices.Contains(integerFields, t.Field)
	t.Exact = t.Exact || builtIn && event.IsText(s.name, t.Field) // compare it as text
	d, errDuration := time.ParseDuration(t.Want)
	if errDuration == nil && strings.HasSuffix(t.Field, "_ns") && (integerField || t.isOrdering()) {
		t.Want = strconv.FormatInt(int64(d), 10)
	}
	mayHoldNumber := integerField || t.Field == "text" || t.Field == "value"
	switch n, errInteger := strconv.ParseUint(t.Want, 10, 64); {
	case t.Op == "~":
	case t.isOrdering() && builtIn && !mayHoldNumber:
		return words.ErrorAt(col, "", "%s compares numbers, but the field %s is not numeric", t.Op, t.Field)
	// An integer field needs a plain number. Other fields also accept a quantity, such as 5s, and
	// canCompare(t.Want) tests whether the value is one.
	case t.isOrdering() && !isNumber(t.Want) && (integerField || !t.canCompare(t.Want)):
		return words.ErrorAt(col, "", "%s compares numbers, and %q is not a number", t.Op, t.Want)
	case t.isOrdering() || !integerField: // the value needs no conversion
	case errInteger != nil:
		return words.ErrorAt(col, "", "%s needs an integer, not %q; example: %[1]s%[3]s3", t.Field, t.Want, t.Op)
	default:
		t.Want = strconv.FormatUint(n, 10)
	}
	return nil
}

// matchEnum resolves a test against the possible values of its field. It ignores case, and accepts
// aliases.
func (t *Test) matchEnum(values []string, col int) error {
	all := strings.Join(phrase.Each(values, command.Quote), ", ")
	// A regular expression may match a part of a value, but must match an alias as a whole.
	selectsAlias := func(word string) bool { return strings.EqualFold(word, t.Want) }
	selectsValue := selectsAlias
	if t.Op == "~" {
		re, err := regexp.Compile("(?i)" + t.Match.String())
		if err != nil {
			return words.ErrorAt(col, "", "%s", err)
		}
		re.Longest()
		selectsAlias, selectsValue = func(word string) bool { return re.FindString(word) == word }, re.MatchString
	}
	selected := slices.DeleteFunc(slices.Clone(values), func(value string) bool {
		return !selectsValue(value) && !slices.ContainsFunc(enumAliases[value], selectsAlias)
	})
	mentions := func(word string) bool { return strings.Contains(strings.ToLower(t.Want), word) }
	switch {
	case t.Field == "level" && (mentions("fatal") || mentions("panic")) && !slices.Contains(selected, "error"):
		return words.ErrorAt(col, "", "fatal lines and panics have the level \"error\"; write: level=error text~(?i)fatal|panic")
	case len(selected) == 0:
		return words.ErrorAt(col, phrase.Nearest(t.Want, values), "invalid %s %q; use one of %s", t.Field, t.Want, all)
	case t.isOrdering():
		return t.chooseLevels(selected[0], col)
	case t.Op == "~":
		t.Match = regexp.MustCompile(oneOf(selected))
	default:
		t.Want = selected[0]
	}
	return nil
}

// chooseLevels turns a test such as level>=warn into a regular expression for the levels that pass
// it, here warn and error.
func (t *Test) chooseLevels(bound string, col int) error {
	at := slices.Index(levels, bound)
	if at < 0 {
		return words.ErrorAt(col, t.Field+"="+command.Quote(bound), "%s compares only numbers and levels", t.Op)
	}
	meant := slices.DeleteFunc(slices.Clone(levels), func(level string) bool {
		return !Compares(t.Op, cmp.Compare(slices.Index(levels, level), at))
	})
	if len(meant) == 0 {
		return words.ErrorAt(col, "", "no log level matches; levels range from trace to error")
	}
	t.Op, t.Match = "~", regexp.MustCompile(oneOf(meant))
	return nil
}

func isNumber(text string) bool {
	n, err := strconv.ParseFloat(text, 64)
	return err == nil && n == n // n differs from itself if it is NaN
}
