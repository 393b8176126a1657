//go:build linux && amd64

package native_test

import (
	"testing"

	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/rebuilt"
	"peerlab.example/peerlab/internal/sim/native/traced"
)

func TestSystemCallsPageIsUpToDate(t *testing.T) {
	t.Parallel()
	native.CheckPage(t, rebuilt.Kind, traced.Kind)
}
