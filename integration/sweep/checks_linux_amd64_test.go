package sweep

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/workload"
)

// check is a strict check of the servers a and b. It takes a little more than a second.
type check struct {
	name string
	// defects are those of testdata/store/defects.go that the check must find with any seed.
	defects   string
	workload  string // its name, if the check is one
	clients   bool   // whether c1 and c2 pass the requests on to a and b
	header    string
	invariant string // comes before the steps, outside of any block
	steps     string
	block     string // the lines of the block that the last step opens, with its "end"
}

// correct stands for the store without a defect. Each check also runs with it.
const correct = "correct"

// twoWrites change a key before and after the defect begins.
const twoWrites = "a put k 1\nlab sleep 700ms\n? a put k 2\nlab sleep 1s"

var checks = []check{
	atServers("set", `add "add" read "list" duplicates none`, "lose lose-late diverge hang-b hang-all refuse repeat repeat-late"),
	atServers("register", `write "put" read "get"`, "forget stale diverge hang-b refuse"),
	atClients("set", "", "lose hang-b"),
	atClients("register", "", "forget errors-b"),
	atClients("txn-list-append", "consistency-models serializable", "lose diverge hang-b refuse never-write"),
	atClients("txn-rw-register", "", "forget never-write"),
	atClients("lin-kv", "", "forget refuse"),
	atClients("kafka", "", "forget hang-b"),
	atClients("broadcast", "", "diverge refuse"),
	atClients("g-set", "", "lose hang-b"),
	atClients("g-counter", "", "miscount hang-all"),
	atClients("pn-counter", "", "miscount errors-b"),
	atClients("unique-ids", "", "forget hang-b"),
	atClients("echo", "", "hang-b"),
	inEdition(atServers("set", `add "add" read "list"`, "sporadic refuse-b gap hang-once panic unready")),
	inEdition(atServers("register", `write "put" read "get"`, "sporadic refuse-b")),
	inEdition(atClients("txn-list-append", "consistency-models serializable", "sporadic")),
	{
		name: "agree", defects: "diverge hang-b errors-b",
		invariant: "invariant a,b within 400ms agree on get k", steps: twoWrites,
	},
	{
		name: "satisfy", defects: "diverge hang-b",
		header:    "rule same = get k jq '[.[]] | unique | length == 1'",
		invariant: "invariant a,b within 400ms satisfy same", steps: twoWrites,
	},
	{
		name: "always", defects: "lose hang-b",
		steps: "a put k 1\nexpect a,b always 1200ms answer get k = 1",
	},
	mix("mix", "put $KEY $KEY\nexpect get $KEY output = $KEY", "lose lose-late forget diverge hang-b errors-b refuse"),
	mix("mix-load", "put $KEY $VALUE", "hang-b hang-all hang-once refuse-b never-write sporadic"),
}

const load = " rate 50 concurrency 2n recovery 3s for 1200ms"

func atServers(name, settings, defects string) check {
	steps := "workload " + name + " " + settings + " at a,b" + load
	return check{name: name, defects: defects, workload: name, steps: steps}
}

func atClients(name, settings, defects string) check {
	steps := "workload " + name + " " + settings + load
	return check{name: "client-" + name, defects: defects, workload: name, clients: true, steps: steps}
}

// mix has enough concurrency to begin cases both before and after the defect.
func mix(name, lines, defects string) check {
	const steps = "workload mix at a,b rate 20 recovery 3s for 1200ms"
	return check{name: name, defects: defects, workload: workload.Mix, steps: steps, block: "\n" + lines + "\nend"}
}

// inEdition adds the demands of the edition to a check.
func inEdition(c check) check {
	c.name, c.header = "edition-"+c.name, suite.Edition
	return c
}

func TestEveryWorkloadHasItsRow(t *testing.T) {
	t.Parallel()
	for _, name := range append(workload.Names(), workload.Register, workload.Set, workload.Mix) {
		if !slices.ContainsFunc(checks, func(c check) bool { return c.workload == name }) {
			t.Errorf("add the workload %s to the table checks, and its requests to testdata/store/data.go", name)
		}
	}
}
