package crew

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/record"
	testcoordv1 "peerlab.example/peerlab/proto/peerlab/testcoord/v1"
)

func TestSymptom(t *testing.T) {
	t.Parallel()
	for want, messages := range map[record.FailureKind][]string{
		"no-answer-from": {
			"no answer from alice", "No answer from bob:", "no answer from 10.0.0.2:7000", "no answer from [::1]:80",
			"2026/03/01 10:00:01 no answer from n3", "Tue Mar 31 23:59:59 2026 no answer from data-east-wing",
			"no answer from example.org\nand a second line", "no answer from 0xc000123abc", "no answer from " + strings.Repeat("x", 50),
		},
		"can-t-open": {
			"can't open /tmp/run/data/log", `can't open C:\run\log`, "can't open wal.log", "can't open 'a b'", `can't open "a \" b"`,
		},
		"lost-the-lease-timeout": {
			`time=10:00:01 level=error msg="lost the lease" holder=eve key="a b" err="timeout"`,
			`{"level":"error","ts":17.5,"msg":"lost the lease","holder":"eve","error":"timeout"}`,
		},
		"a-b-c-d-e-f-g-h-i-j-k-l": {"a b c d e f g h i j k l m", "a b c d e f g h i j k l n"},
		"":                        {"", "42 alice"},
	} {
		for _, message := range messages {
			if got := Symptom(message, []string{"alice", "bob", "n3", "east-wing"}); got != want {
				t.Errorf("%q: got %q, want %q", message, got, want)
			}
		}
	}
}

func TestKindOfCommand(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]record.FailureKind{
		`Get "http://bob/": dial tcp 10.0.0.2:80: connect: connection refused`:    hungUp,
		`Get "http://bob/": read tcp 10.0.0.2:80: read: connection reset by peer`: hungUp,
		`Post "http://bob/": EOF`: hungUp,
		"exit status 1: Could not connect to Redis at bob:6379: Connection refused": hungUp,
		"500 Internal Server Error: load the snapshot: EOF":                         "error-internal-server-error-load-the-snapshot-eof",
	} {
		k := call{done: &testcoordv1.Done{Error: message}}
		if got := k.kind(); got != want {
			t.Errorf("%q: got %q, want %q", message, got, want)
		}
	}
}

// TestKindOfCrash gives each crash several logs before it, which must not matter.
func TestKindOfCrash(t *testing.T) {
	t.Parallel()
	const (
		nilPointer = "panic: runtime error: invalid memory address\n[signal SIGSEGV: addr=0x0]\n\ngoroutine 7 [running]:\n"
		traceback  = "Traceback (most recent call last):\n  File \"/a/b.py\", line 9, in <module>\n    put()\n" +
			"  File \"/a/b.py\", line 3, in put\n    d[k]\n    ~^^^\n"
		hint = "\nnote: run with `RUST_BACKTRACE=1` environment variable to display a backtrace"
	)
	logs := []string{"", "listening\n", "ERROR cannot reach bob\n", traceback + "BrokenPipeError: gone\nINFO going on\n"}
	for _, tt := range []struct {
		status, output string
		want           record.FailureKind
	}{
		{"exit status 2", "panic: the log of bob has a gap at 17", "panic-the-log-of-has-a-gap-at"},
		{"exit status 2", nilPointer + "x.org/db.(*Store).Get(0x0, {0x1, 0x2})\n\t/db.go:3 +0x1\nmain.main()", "panic-runtime-error-invalid-memory-address-in-db-store-get"},
		{"exit status 2", nilPointer + "panic({0x1?})\n\t/p.go:1\nruntime.f(...)\n\t/f.go:1\nmain.put()", "panic-runtime-error-invalid-memory-address-in-main-put"},
		{"exit status 2", "fatal error: concurrent map writes\n\ngoroutine 9 [running]:\nmain.put()", "fatal-error-concurrent-map-writes"},
		{"exit status 1", traceback + "KeyError: 'apple'", "keyerror-in-put"},
		{"exit status 1", traceback + "ValueError: bad term 3\nINFO closing", "valueerror-bad-term-in-put"},
		{"exit status 101", "thread 'w-3' panicked at src/log.rs:12:5:\nindex 4 is gone" + hint, "panic-index-is-gone-in-log-rs-12"},
		{"signal: aborted (core dumped)", "thread 'main' panicked at 'index 5 is gone', src/log.rs:12:5" + hint, "panic-index-is-gone-in-log-rs-12"},
		{"exit status 1", "TypeError: x is not a function\n    at f (/a.js:1:2) {\n  code: 3\n}\n\nNode.js v22.1.0", "typeerror-x-is-not-a-function"},
		{"exit status 1", "\x1b[31mFATAL\x1b[0m the file /d/7.wal is damaged\r", "fatal-the-file-is-damaged"},
		{"exit status 1", "the disk is full\nexit status 3", "the-disk-is-full"},
		{"exit status 3", strings.Repeat("INFO a request\n", reportWithin+1) + "DEBUG a vote", "exit-status-3"},
		{"signal: segmentation fault (core dumped)", "a request", "signal-segmentation-fault"},
		{"signal: killed", "a request", "signal-killed"},
		{"exit status 137", "a request", "exit-status-137"},
		{"", "a request", "exit-status-0"},
	} {
		for _, log := range logs {
			if got := kindOfCrash(tt.status, strings.Split(log+tt.output, "\n"), []string{"bob"}); got != tt.want {
				t.Errorf("%s after %q: got %q, want %q", tt.status, log+tt.output, got, tt.want)
			}
		}
	}
}

// TestCrashAfterFailedCommand lets a server crash just after the failure that ends the run.
func TestCrashAfterFailedCommand(t *testing.T) {
	t.Parallel()
	for lives, want := range map[time.Duration]record.FailureKind{1100 * time.Millisecond: "exit-status-1", time.Hour: ""} {
		synctest.Test(t, func(t *testing.T) {
			book, names := record.New(record.Run{}), []string{"alice"}
			c := New(names, Options{
				Book: book, Program: &mortal{lives: []time.Duration{lives}}, Machine: func(string) Machine { return Bare{} },
			})
			if err := c.Start(t.Context(), names); err != nil {
				t.Fatal(err)
			}
			c.peer("alice").Err = "EOF"
			book.Write(record.Change{Step: &record.Step{Status: record.Failed}})
			c.Close()
			var got record.FailureKind
			for _, p := range book.Run().Problems {
				got += p.FailureKind
			}
			if got != want {
				t.Errorf("a server that lives for %s: got the kind %q, want %q", lives, got, want)
			}
		})
	}
}
