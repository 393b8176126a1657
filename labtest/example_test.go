package labtest_test

import (
	"sync/atomic"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/chat"
	"peerlab.example/peerlab/labtest"
)

func ExampleRunSeeded() {
	_ = func(t *testing.T) { // your test, such as TestSuites
		labtest.RunSeeded(t, "testdata/*.lab", func() app.App { return chat.New() })
	}
}

func ExampleRun() {
	_ = func(t *testing.T) {
		var made atomic.Int64
		labtest.Run(t, "testdata/*.lab", func() app.App { made.Add(1); return chat.New() })
		t.Log(made.Load(), "applications were made in this process")
	}
}
