package suite

import "peerlab.example/peerlab/internal/testcoord/words"

func init() {
	forKind("unsupported", 1, `unsupported "a shared volume"`, (*parser).unsupported,
		docRow{`unsupported "REASON"`, "in a `for` block, is always rejected; it marks [what a Compose file needs](compose.md#what-is-converted) and peerlab lacks"})
}

func (p *parser) unsupported(l words.Line) error {
	return words.ErrorAt(l.Col(0), "", "unsupported: %s; to run without it, delete this line", l.After(1).Unquoted())
}
