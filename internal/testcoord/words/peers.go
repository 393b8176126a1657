package words

import (
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Peers selects the peers of a step. Exactly one of the first four fields is set.
type Peers struct {
	All    bool     // all peers that the suite has not ended
	Others bool     // everyone not named in the latest step that named peers
	Any    int      // this many random peers
	Names  []string // without duplicates
	Except []string // the peers to leave out
}

// Of returns the peers that the selection may mean. all has the peers of the suite.
func (p Peers) Of(all []string) []string {
	if len(p.Names) > 0 {
		all = p.Names
	}
	return phrase.Without(all, p.Except)
}

// Who splits a line after the words that select peers: a list, all, others, any or "any N",
// optionally followed by peers to leave out, such as !alice.
func Who(l Line) (who, rest Line) {
	count := min(1, len(l.Words))
	if l.Is(0, "any") && beginsWithNumber(l.After(1)) {
		count++
	}
	// An operator such as != or a quoted text does not name peers to leave out.
	if names, marked := strings.CutPrefix(l.After(count).First(), "!"); marked && names != "" && names[0] != '=' && !l.Words[count].Quoted {
		count++
	}
	return l.Part(0, count), l.After(count)
}

// Select parses peers from all words of l, such as "alice bob".
func (n *Names) Select(l Line) (Value[Peers], error) {
	switch {
	case len(l.Words) == 0:
		return Value[Peers]{}, Wrong(l.Col(0), "", "a peer is missing")
	case l.UsesPeer():
		return Value[Peers]{}, Wrong(l.Col(0), "", "$SELF and $I do not work in the name of the peer, only after it")
	}
	return Read(l, n.peers)
}

// beginsWithNumber reports whether l begins with a number, or with a variable that may hold a
// number.
func beginsWithNumber(l Line) bool {
	_, err := strconv.Atoi(l.First())
	return err == nil || len(l.Words) > 0 && l.Words[0].Open
}

func (n *Names) peers(l Line) (out Peers, err error) {
	for i := 0; i < len(l.Words) && err == nil; i++ {
		text, col := l.Words[i].Text, l.Col(i)
		except, marked := strings.CutPrefix(text, "!")
		switch {
		case marked && i > 0:
			if out.Except, err = n.List(except, col+1); slices.Contains(out.Except, "all") {
				err = Wrong(col, "", "this leaves out all peers")
			}
		case text == "others":
			out.Others = true
		case text == "any" && beginsWithNumber(l.After(i+1)):
			i++
			if out.Any, _ = strconv.Atoi(l.Words[i].Text); out.Any < 1 || out.Any > MaxPeers {
				err = Wrong(l.Col(i), "", "\"any\" needs a number from 1 to %d", MaxPeers)
			}
		case text == "any" && strings.IndexAny(l.After(i+1).First(), "0123456789") == 0:
			err = Wrong(l.Col(i+1), "", "\"any\" needs a whole number of peers, as in \"any 3\", not a share or a formula")
		case text == "any":
			out.Any = 1
		default:
			var found []string
			found, err = n.List(text, col)
			out.All = out.All || slices.Contains(found, "all")
			out.Names = append(out.Names, found...)
		}
	}
	if err == nil && (out.Others || out.Any > 0) && len(out.Names) > 0 {
		err = Wrong(l.Col(0), "", "\"others\" and \"any\" cannot be combined with other names")
	}
	out.Names = distinct(out.Names)
	if out.All {
		out.Names = nil
	}
	return out, err
}
