package suite

import (
	"strconv"

	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// MachineLimits are the sizes of each simulated machine. 0 is the default.
type MachineLimits struct {
	Disk, Memory int64 // in bytes
	CPUs         int   `json:",omitzero"`
}

func init() {
	kinds["limit"] = &lineKind{
		header: true, args: 2, example: "limit memory 8GiB", parse: (*parser).limit,
		// "limit cpus 4" may be a command for a service named limit, and then the name wins.
		matchesForm: func(_ *parser, l words.Line) bool { return !l.Is(1, "cpus") && readLimit(&MachineLimits{}, l) == nil },
		table:       "header", rows: []docRow{
			{"limit disk|memory SIZE", "sets that [limit](limits.md#memory-and-disk) for each simulated machine; other runners ignore it"},
			{"limit cpus N", "shows 1 to 64 processors to unmodified programs in a simulation; by default they see 1, and may pin themselves to any"},
		},
	}
}

func (p *parser) limit(l words.Line) (any, error) {
	if p.atPrompt() { // in a file that the prompt includes
		return nil, words.ErrorAt(l.Col(0), "", "limits are set before the run; put this line in a suite, and start with that file")
	}
	err := readLimit(&p.suite.MachineLimits, l)
	if err == nil {
		p.needAtEnd(l, CanIsolate)
	}
	return nil, err
}

func readLimit(limits *MachineLimits, l words.Line) error {
	const least, most = 1 << 20, 1 << 44
	if err := l.After(1).OneOf("a limit", []string{"disk", "memory", "cpus"}); err != nil {
		return err
	}
	if l.Is(1, "cpus") {
		return readCPUs(limits, l)
	}
	text := l.After(2).Text()
	size, ok := quantity.Bytes(text)
	if !ok || size < least || size > most {
		return words.ErrorAt(l.Col(2), "", "invalid size %q; write from 1MiB to 16384GiB, in MB, MiB, GB or GiB", text)
	}
	if l.Is(1, "disk") {
		limits.Disk = int64(size)
	} else {
		limits.Memory = int64(size)
	}
	return nil
}

func readCPUs(limits *MachineLimits, l words.Line) error {
	const most = 64 // the affinity of a simulated thread is one word
	text := l.After(2).Text()
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		return words.ErrorAt(l.Col(2), "", "invalid number of processors %q; write a whole number from 1 to %d", text, most)
	}
	limits.CPUs = n
	return nil
}
