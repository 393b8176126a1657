package sim

import (
	"bytes"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

func TestReceiver(t *testing.T) {
	t.Parallel()
	book := record.New(record.Run{})
	receiver := NewReceiver(1, book)
	var out bytes.Buffer
	for _, c := range []record.Change{{Step: &record.Step{Line: 1, Status: record.Passed}}, {End: &record.End{Duration: time.Second}}} {
		WriteChange(&out, c)
	}
	if _, err := receiver.Write(out.Bytes()); err != nil {
		t.Fatal(err)
	}
	if run := book.Run(); len(run.Steps) != 1 || run.Duration != time.Second {
		t.Errorf("%+v", run)
	}
	if _, err := receiver.Result(&Ended{}); err == nil {
		t.Error("the guest did not end, and there is no error")
	}
	for _, wrong := range []string{"x\n", "{\n", `{"Change":{"Event":{"seq":"x"}}}` + "\n"} {
		if _, err := receiver.Write([]byte(wrong)); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}
