package sim

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

func TestReader(t *testing.T) {
	t.Parallel()
	book := record.New(record.Run{})
	_, reader := Send(&Spec{}, book)
	var out bytes.Buffer
	for _, c := range []record.Change{{Step: &record.Step{Line: 1, Status: record.Passed}}, {End: &record.End{Duration: time.Second}}} {
		if err := json.NewEncoder(&out).Encode(lineOf(c)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := reader.Write(out.Bytes()); err != nil {
		t.Fatal(err)
	}
	if run := book.Run(); len(run.Steps) != 1 || run.Duration != time.Second {
		t.Errorf("%+v", run)
	}
	if _, err := reader.Result(&Ended{}); err == nil {
		t.Error("the guest did not end, and there is no error")
	}
	for _, wrong := range []string{"x\n", "{\n", `{"Change":{"Event":{"seq":"x"}}}` + "\n"} {
		if _, err := reader.Write([]byte(wrong)); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
}
