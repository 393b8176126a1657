package main

// bug is a published bug. Its suite is NAME.lab, and runs the buggy version by default.
type bug struct {
	name   string
	report string
	fix    string // the argument of --set that chooses the fixed version or setting
	signs  []sign // a failure with this bug has one of them
}

// sign is a symptom of a bug. An empty field matches every failure.
type sign struct {
	kind    string // of the failure, as in the JSON of explore
	message string // a regular expression for a message of the program, in the error or the details
}

// Symptoms that several bugs share.
var (
	differ   = sign{kind: "disagreement"}
	lost     = sign{kind: "lost-values"}
	behind   = sign{kind: "replica-behind"}
	noStream = sign{kind: "no-recovery", message: "stream not found"}
)

// bugs lists the bugs. Add a bug before you search for it, and keep it if peerlab misses it.
var bugs = []bug{
	{"goleveldb-335", "https://github.com/syndtr/goleveldb/issues/335", "module=fixed", []sign{{message: `field 'comparer'\): missing`}}},
	{"buntdb-71", "https://github.com/tidwall/buntdb/issues/71", "module=fixed", []sign{{message: `\d unexpected EOF`}}},
	{"raft-wal-31", "https://github.com/hashicorp/raft-wal/issues/31", "module=fixed", []sign{{message: `sealed segment has no index block`}}},
	{"memberlist-242", "https://github.com/hashicorp/memberlist/pull/242", "module=p2p-fixed", []sign{{message: `is cut off, but still lists`}}},
	{"memberlist-189", "https://github.com/hashicorp/memberlist/pull/189", "reclaim=1s", []sign{{message: `refuses the address of`}}},
	{"alertmanager-2250", "https://github.com/prometheus/alertmanager/issues/2250", "labels=true", []sign{{message: `lists the stranger`}}},
	{"serf-333", "https://github.com/hashicorp/serf/issues/333", "retry=p1,p2,p3,p4", []sign{{message: `have dropped each other`}}},
	{"serf-606", "https://github.com/hashicorp/serf/pull/606", "module=p2p-fixed", []sign{{kind: "grown"}, {message: `Intent queue depth`}}},
	{"geth-20630", "https://github.com/ethereum/go-ethereum/issues/20630", "module=p2p-fixed", []sign{{message: `got "0"`}}},
	{"raft-695", "https://github.com/hashicorp/raft/issues/695", "fastpath=false", []sign{differ, lost, behind}},
	{"raft-697", "https://github.com/hashicorp/raft/issues/697", "keep=10240", []sign{differ}},
	{"nats-6888", "https://github.com/nats-io/nats-server/issues/6888", "module=nats-2.15.3", []sign{noStream}},
	{"nats-7564", "https://github.com/nats-io/nats-server/issues/7564", "sync=always", []sign{lost, behind, noStream}},
	{"etcd-14370", "https://github.com/etcd-io/etcd/issues/14370", "module=etcd-3.7.5", []sign{lost}},
	{"etcd-14685", "https://github.com/etcd-io/etcd/pull/14685", "module=etcd-3.7.5", []sign{differ}},
	{"etcd-13766", "https://github.com/etcd-io/etcd/issues/13766", "module=etcd-3.7.5", []sign{differ, lost, behind}},
	{"etcd-20418", "https://github.com/etcd-io/etcd/issues/20418", "module=etcd-3.7.5", []sign{{kind: "not-linearizable"}}},
}

// blind lists the bugs whose suites were written from the manuals, before their author read the
// reports. They show what peerlab finds without hindsight, so do not improve these suites.
var blind = []bug{
	{"ckit-85", "https://github.com/grafana/ckit/pull/85", "module=p2p-fixed", []sign{{message: `as (viewer|participant|terminating), but it is (viewer|participant)`}}},
	{"geth-34881", "https://github.com/ethereum/go-ethereum/issues/34881", "module=p2p-fixed", []sign{{kind: "timeout"}}},
	{"memberlist-180", "https://github.com/hashicorp/memberlist/issues/180", "module=p2p-fixed", []sign{{message: `as absent, but it is alive`}}}, // confirm it by "incompatible" in the logs
	{"serf-393", "https://github.com/hashicorp/serf/issues/393", "coalesce=false", []sign{{message: `but its events say absent`}}},
	{"serf-831", "https://github.com/hashicorp/serf/pull/831", "module=p2p-fixed", []sign{{kind: "timeout"}}},
}
