package seeded

import "peerlab.example/peerlab/internal/sim/stdlib"

var before, after, change = stdlib.Before, stdlib.After, stdlib.Replace

const (
	proc    = "runtime/proc.go"
	timers  = "runtime/time.go"
	mapsDir = "internal/runtime/maps/"
)

// edits connect the standard library to the files in the directory overlay.
var edits = []stdlib.Edit{
	// Turns.
	after("runtime/runtime2.go", "\tbubble  *synctestBubble", "; seeded seededG"),
	before(proc, "\tnewg.trackingSeq = uint8(", "seededBirth(newg, callergp, parked);"),
	after(proc, "func runqput(pp *p, gp *g, next bool) {", "if gp.seeded.waits && seededReady(gp) { return }"),
	after(proc, "func park_m(gp *g) {", "passes := seededPark(gp)"),
	before(proc, "execute(gp, true) // Schedule it back", "gp.seeded.waits = false;"),
	after(proc, "\n\tif bubble != nil {\n\t\tbubble.decActive()\n\t}", "; if passes { seededPass(nil, true) }"),
	after(proc, "\tmcall(park_m)", "; seededWoken(gp)"),
	after(proc, "func goexit0(gp *g) {", "if gp.seeded.member { seededPass(nil, true) }"),
	after(proc, "func Gosched() {", "if SeededInside() { mcall(seededYield); return }"),
	change(proc, "\tGosched()", "\tmcall(gosched_m)").Times(2), // the runtime's own calls keep the turn
	change("runtime/mgc.go", "\tGosched()", "\tmcall(gosched_m)").Times(4),
	change("runtime/sigqueue.go", "\tGosched()", "\tmcall(gosched_m)").Times(2),
	after("runtime/sema.go", "func poll_runtime_Semacquire(addr *uint32) {", // it waits for another user of the file
		"if SeededInside() { semacquire1(addr, false, semaBlockProfile, 0, waitReasonIOWait); return }"),

	// Locks.
	after("sync/mutex.go", "func (m *Mutex) Lock() {", "seededLock()"), // RWMutex.Lock calls it, too
	after("sync/once.go", "func (o *Once) doSlow(f func()) {", "defer seededOnce()()"),
	after("sync/rwmutex.go", "func (rw *RWMutex) RLock() {", "seededLock()"),
	after("runtime/sema.go", "func internal_sync_nanotime() int64 {", "if gp := getg(); gp.inRun() { return gp.bubble.now }"),
	change("runtime/synctest.go", "gp.waitreason.isIdleInSynctest()", "seededIdle(gp)").Times(2),

	// Timers and the clock.
	after(timers, "\trand    uint32", "; group *SeededGroup"),
	after(timers, "\tt := new(timeTimer)", "; if gp := getg(); gp.inRun() { t.group, t.rand = gp.seeded.group, seededTie() }"),
	change(timers, "t.rand = cheaprand()", "if t.group == nil { t.rand = seededTie() }"), // for Sleep
	change(timers, "tw.timer.rand < other.timer.rand", "tw.rank() < other.rank()"),
	after(timers, "\t\tgp.bubble = bubble", "; seededFire(gp, t)"),
	after(timers, "\t\tgp.bubble = nil", "; gp.seeded.member = false"),
	change(timers, "if gp.preemptStop {", "if gp.preemptStop && !gp.seeded.member {"),
	after(timers, "func time_runtimeNow() (sec int64, nsec int32, mono int64) {", "if getg().initializes() { return seededEpoch, 0, 0 }"),

	// Random numbers.
	change("runtime/select.go", "cheaprandn(uint32(norder + 1))", "seededSelect() % uint32(norder+1)"),
	after("runtime/rand.go", "\nfunc rand() uint64 {", "if getg().seedsMap() { return seededMapRand() }"),
	change("runtime/rand.go", "func maps_rand() uint64 {\n\treturn rand()", "func maps_rand() uint64 {\n\treturn seededMapRand()"),
	change("internal/sync/hashtriemap.go", " runtime.rand\n", " runtime.seededMapRand\n"),
	change("math/rand/rand.go", " runtime.rand\n", " runtime.seededRand\n"),
	change("math/rand/v2/rand.go", " runtime.rand\n", " runtime.seededRand\n"),
	change("os/tempfile.go", " runtime.rand\n", " runtime.seededTempRand\n"),
	after("crypto/internal/sysrand/rand.go", "\t\"os\"", `; "runtime"`),
	after("crypto/internal/sysrand/rand.go", "func Read(b []byte) {", "if runtime.SeededRead(b) { return }"),

	// What a program sees before the run, and of the machine.
	after("testing/testing.go", "func tRunner(t *T, fn func(t *T)) {", "runtime.SeededTest()"),
	after("runtime/debug.go", "func NumCPU() int {", "return 4"),

	// Hashes.
	change(mapsDir+"map.go", "typ.Hasher(", "hashKey(typ, ").Times(5),
	change(mapsDir+"table.go", "typ.Hasher(", "hashKey(typ, ").Times(4),
	after(mapsDir+"map.go", " PutSlot(typ *abi.MapType, key unsafe.Pointer) unsafe.Pointer {", "identify(typ, key)"),
	after(mapsDir+"runtime.go", "_mapassign"+assignParams, "identify(typ, key)"),
	after(mapsDir+"runtime_fast32.go", "_mapassign_fast32ptr"+assignParams, "identify(typ, unsafe.Pointer(&key))"),
	after(mapsDir+"runtime_fast64.go", "_mapassign_fast64ptr"+assignParams, "identify(typ, unsafe.Pointer(&key))"),
	change("internal/sync/hashtriemap.go", "mapType.Hasher", "seededHasher(mapType.Key)"),
	after("runtime/mheap.go", "case _KindSpecialBubble", ", _KindSpecialIdentity"),

	// What else shows the garbage collector to a program.
	after("sync/pool.go", "\tnoCopy noCopy", "; seeded [2]poolChain"),
	after("sync/pool.go", "func (p *Pool) Put(x any) {", "if runtime.SeededInside() { p.seededPut(x); return }"),
	after("sync/pool.go", "func (p *Pool) Get() any {", "if runtime.SeededInside() { return p.seededGet() }"),
	after("runtime/mfinal.go", "func SetFinalizer(obj any, finalizer any) {", "if finalizer != nil && SeededInside() { return }"),
	after("runtime/mcleanup.go", "cleanup func(S), arg S) Cleanup {", "if SeededInside() { return Cleanup{} }"),
	before("runtime/mheap.go", "\treturn unsafe.Pointer(getOrAddWeakHandle(p))", "seededKeep(p);"),

	// Output and real sockets.
	after("os/file.go", "func (f *File) Write(b []byte) (n int, err error) {",
		`if f != nil && f.file != nil && (f.name == "/dev/stdout" || f.name == "/dev/stderr") && runtime.SeededPrint(b) { return len(b), nil }`),
	after("runtime/print.go", "\t\"unsafe\"", `; "internal/runtime/sys"`),
	after("runtime/print.go", "func printlock() {", "if gp := getg(); gp.inRun() { seededBuiltin.begin(sys.GetCallerPC()) }"),
	after("runtime/print.go", "\t\tunlock(&debuglock)", "; if getg().seeded.prints { seededBuiltin.end() }"),
	after("net/sock_posix.go", "\t\"os\"", `; "runtime"`),
	before("net/sock_posix.go", "\ts, err := sysSocket(", "runtime.SeededSocket();"),
}

// editsOf has the further edits for each supported version of Go.
var editsOf = map[string][]stdlib.Edit{
	"go1.26": {
		change("hash/maphash/maphash_runtime.go", " runtime.rand\n", " runtime.seededRand\n"),
		after("runtime/alg.go", "func alginit() {", fixedKeys),
		change(mapsDir+"runtime.go", "typ.Hasher(", "hashKey(typ, ").Times(3),
		change(mapsDir+"runtime_fast32.go", "typ.Hasher(", "hashKey(typ, ").Times(4),
		change(mapsDir+"runtime_fast64.go", "typ.Hasher(", "hashKey(typ, ").Times(4),
	},
	"go1.27": {
		change("hash/maphash/maphash.go", " runtime.rand\n", " runtime.seededRand\n"),
		after(mapsDir+"runtime_alg.go", "func AlgInit() {", fixedKeys),
		change(mapsDir+"runtime.go", "typ.Hasher(", "hashKey(typ, ").Times(2),
		change(mapsDir+"runtime_fast32.go", "memHash32Fallback(key,", hashWord).Times(2),
		change(mapsDir+"runtime_fast64.go", "memHash64Fallback(key,", hashWord).Times(2),
		change(mapsDir+"runtime_fast32.go", "memHash32Fallback(uint32((uintptr)(key)),", hashWord),
		change(mapsDir+"runtime_fast64.go", "memHash64Fallback(uint64((uintptr)(key)),", hashWord),
	},
}

const (
	assignParams = "(typ *abi.MapType, m *Map, key unsafe.Pointer) unsafe.Pointer {"
	hashWord     = "hashKey(typ, abi.NoEscape(unsafe.Pointer(&key)),"
	// fixedKeys also selects Go's portable hash function, which does not depend on the processor.
	fixedKeys = "for i := range hashkey { hashkey[i] = uintptr(uint64(2*i+1) * 0x9e3779b97f4a7c15) }; return"
)
