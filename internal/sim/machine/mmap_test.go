package machine

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// TestMappingOfOthers lets another process write to a mapped file, in a copy of the world.
func TestMappingOfOthers(t *testing.T) {
	l := newLab(t, 1)
	l.at(alice).Disk.WriteFile("/file", []byte("old"))
	l.start(alice, "watchFile")
	l.Run(500 * time.Millisecond)
	c := l.Fork()
	defer c.Close()
	c.Machine(alice).Start(Engine.Program("guest"), Command{Args: []string{"client", "writeAt", "new", "0"}})
	c.Run(1500 * time.Millisecond)
	l.want(t, "1s alice: new")
	l.Run(1500 * time.Millisecond)
	l.want(t, "1s alice: old")
}

// TestMappingLimits checks that what WebAssembly cannot do fails loudly.
func TestMappingLimits(t *testing.T) {
	l := newLab(t, 1)
	l.at(alice).Disk.WriteFile("/file", []byte("old"))
	writer, reader := l.start(alice, "watchFile", "for writing"), l.start(alice, "watchFile")
	l.Run(500 * time.Millisecond)
	if writer.Running() != Engine.Native || strings.Contains(l.out.String(), "cannot map a file for writing") == Engine.Native {
		t.Errorf("a mapping for writing: %s", &l.out)
	}
	l.start(alice, "writeAt", "far", "104857600")
	l.Run(2 * time.Second)
	if reader.Running() != Engine.Native || strings.Contains(fmt.Sprint(reader.Exit), "has grown to 100 MiB") == Engine.Native {
		t.Errorf("a file that outgrows its mapping: %v", reader.Exit)
	}
}
