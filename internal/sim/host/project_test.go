package host

import (
	"testing"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/program"
)

func TestSecretFilesHaveNoChecksum(t *testing.T) {
	t.Parallel()
	l := &simulatedLab{header: &program.Spec{Masked: map[string]string{"hunter2": "PASSWORD"}}, processTable: processTable{}.clone()}
	reader := &machine.Process{Machine: &machine.Machine{}}
	reader.Machine.Name = "db"
	for at, text := range map[string]string{"/run/secrets/pin": "1234", "/password": "hunter2\n", "/conf": "port 80"} {
		l.project = append(l.project, sim.ProjectPath{Name: at, From: "/project" + at})
		l.noteUsed(reader, machine.TemplateFile{Path: at, Size: int64(len(text)), Read: func() []byte { return []byte(text) }})
	}
	if got := l.realSums(); len(got) != 1 || got["db:/conf"] == "" {
		t.Errorf("got %q, want only db:/conf", got)
	}
}
