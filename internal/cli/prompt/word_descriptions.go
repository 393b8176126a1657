package prompt

import "cmp"

// describeWord returns the description of a word that can follow the typed ones. It returns "" if
// the description of the whole form should be used.
func describeWord(typed []string, word string) string {
	before := "^"
	if len(typed) > 0 {
		before = typed[len(typed)-1]
	}
	return cmp.Or(wordDescriptions[before+" "+word], wordDescriptions[word])
}

// wordDescriptions has the texts that Tab completion shows beside the words of the suite language.
// A key is a word, or a context and a word. The context is the preceding word ("members include"),
// the placeholder that the word fills ("STATE alive"), or ^ for the start of a line.
var wordDescriptions = map[string]string{
	"^ !":         "the command must fail",
	"^ ?":         "the command may fail",
	"^ lab":       "injects or heals peer and network faults",
	"^ expect":    "checks something",
	"^ invariant": "checks a property over the whole run",
	"^ measure":   "measures delays, values, a rate or a graph",
	"^ workload":  "sends generated requests, and checks the results",

	"within":  "sets the timeout",
	"never":   "must stay false for a duration",
	"always":  "must stay true for a duration",
	"for":     "sets the duration",
	"as":      "assigns a name, or restarts a peer as new",
	"at":      "counts peers: at most, at least",
	"most":    "no more than N peers",
	"least":   "no fewer than N peers",
	"of":      "the peers to count",
	"agree":   "the peers have the same value",
	"satisfy": "the peers' results satisfy a named rule",
	"on":      "the value to compare",
	"by":      "selects the peers",
	"from":    "the start event of a measurement",
	"to":      "the end event of a measurement, or an address's previous owner",
	"rate":    "a counter's growth rate",
	"again":   "repeats the measurement, and compares each peer with its earlier value",
	"graph":   "the overlay's topology",
	"x":       "the event count",
	"&":       "runs in the background",

	"members":      "the members that the peer sees",
	"event":        "an event that the peer has logged",
	"output":       "the last command's output",
	"json":         "a value in the result of the last command",
	"roster":       "the bootstrap service's registered peers",
	"size":         "the number of peers in the roster",
	"metric":       "a metric of the peer",
	"answer":       "the result of a command",
	"disagreement": "peers begin to disagree about a member",
	"--watch":      "refreshes the view until Ctrl-C",

	"members include": "all of these peers are alive",
	"members exclude": "none of these peers is alive",
	"lab bootstrap":   "stops, starts, wipes or slows the bootstrap service",
	"bootstrap stop":  "stops the service",
	"bootstrap start": "restarts the service at the same address",
	"bootstrap wipe":  "erases the service's data",
	"full":            "the disk has no space left",
	"readonly":        "the disk rejects all writes",
	"ok":              "repairs the disk",
	"forget":          "flushes the NAT mappings",
	"move":            "gives the peer or its router a new address",
	"read":            "the command that reads",
	"write":           "the command that writes a value",
	"cas":             "the compare-and-set command",

	"=": "is equal to", "!=": "differs from", "~": "matches a regular expression",
	"<": "is less than", "<=": "is at most", ">": "is more than", ">=": "is at least",

	"STATE alive":   "live members, including the peer itself",
	"STATE suspect": "members that have missed a probe",
	"STATE left":    "members that left gracefully",
	"STATE lost":    "members that were declared dead",

	"KIND joined":    "the peer learned of a new member",
	"KIND suspected": "a member missed a probe",
	"KIND recovered": "a suspected or lost member came back",
	"KIND left":      "a member left gracefully",
	"KIND lost":      "a member was declared dead",
	"KIND updated":   "a member changed its address or application",
	"KIND sent":      "the peer sent a message",
	"KIND message":   "the peer received a message",
	"KIND dropped":   "a message was dropped",
	"KIND net_trace": "a connection or packet event in a simulated network or router",
	"KIND shown":     "a line of console output",
	"KIND command":   "a command ended",
	"KIND log_line":  "a line of the log or of standard error",
	"KIND roster":    "the roster of the bootstrap service changed",
	"KIND data":      "a replicated key was set or deleted",
	"KIND fault":     "a fault began or ended",
	"KIND custom":    "any event of an application",

	"INVARIANT no-false-death":   "no running peer is declared lost",
	"INVARIANT per-sender-order": "the messages of one sender arrive in order",
	"INVARIANT no-duplicates":    "no peer gets a message twice",
	"INVARIANT no-silent-loss":   "each message arrives, or is counted as dropped",
	"INVARIANT views-agree":      "membership views converge after quiescence",
	"INVARIANT roster-bounded":   "the roster never has more peers than slots",
	"INVARIANT linearizable":     "each read returns the latest written value",
}
