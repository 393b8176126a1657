package sweep

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// cell is one suite of the sweep.
type cell struct {
	check    check
	defect   string
	addition addition
	inSample bool // whether it also runs with -short
}

// allCells crosses each row, which is a check with a defect, with each addition. The sample has one
// cell of each row. It also lets each lasting fault meet a hang, which is the easiest defect to excuse.
func allCells() (cells []cell) {
	const stride = 7 // spreads the sample over the additions
	additions, row := allAdditions(), 0
	for _, c := range checks {
		for _, defect := range append(strings.Fields(c.defects), correct) {
			for i, a := range additions {
				meetsHang := a.active && a.during != "" && c.name == "set" && defect == "hang-b"
				inSample := meetsHang || i == row*stride%len(additions)
				cells = append(cells, cell{check: c, defect: defect, addition: a, inSample: inSample})
			}
			row++
		}
	}
	return slices.DeleteFunc(cells, func(c cell) bool { return !c.exists() })
}

func (c cell) name() string { return c.check.name + "/" + c.defect + "/" + c.addition.name }

const servers = `program ./store server $SELF
ready   GET http://$HOST:80/ready
command arm defect seed = GET http://$HOST:80/arm/$defect/$seed
command put key value = GET http://$HOST:80/command/write?key=$key&value=$value
command get key = GET http://$HOST:80/command/read?key=$key
command add value = GET http://$HOST:80/command/add?element=$value
command list = GET http://$HOST:80/command/read`

const clients = `for c1
  client ./store client a
end
for c2
  client ./store client b
end`

func (c cell) suite() string {
	peers, programs := "peers a b "+c.addition.bystanders, servers
	if c.check.clients {
		peers, programs = peers+" c1 c2", servers+"\n"+clients
	}
	steps := c.check.steps + " " + c.addition.setting + c.check.block
	if c.addition.during != "" {
		steps = "parallel\nbranch\n" + steps + "\nend\nbranch\n" + c.addition.during + "\nend\nend"
	}
	lines := []string{
		"strict", peers, "env WORKLOAD = " + cmp.Or(c.check.workload, "none"), programs, c.check.header, c.addition.header,
		"lab sleep 100ms", // the servers connect meanwhile
		c.addition.before, "a arm " + c.defect + " $SEED", c.check.invariant, steps,
	}
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n") + "\n"
}

// silencesB reports whether the defect only keeps b from answering.
func (c cell) silencesB() bool { return strings.HasSuffix(c.defect, "-b") }

// exists reports whether the addition fits. "serving any" needs a workload, and allows a silent peer.
func (c cell) exists() bool {
	return c.addition.setting == "" || c.check.workload != "" && !c.silencesB()
}

// hasExcuse reports whether a correct system that needs the bystander would look the same.
// Such a cell may pass, if the run names the excuse.
func (c cell) hasExcuse() bool {
	switch c.defect {
	case "hang-once":
		return c.addition.effect == isolates || c.addition.strands
	case "unready": // any server may be needed for readiness
		return c.addition.active && c.addition.effect != mild
	}
	return c.silencesB() && (c.addition.effect == isolates || c.addition.effect == halts && c.check.clients)
}

// namesExcuse matches the remark that b, its client, a request or a readiness probe was excused.
var namesExcuse = regexp.MustCompile(`\b(b|c2|still open) \(excused by |is not ready at the end, but`)
