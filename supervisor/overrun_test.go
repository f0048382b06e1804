// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests how the workers of a container at its memory limit are measured.

import (
	"os"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestAContainerWithoutWorkersListsNoProcesses(t *testing.T) {
	t.Parallel()
	meter := newOverrunMeter(zap.NewNop())
	meter.private = func([]int) (map[int]uint64, error) {
		t.Error("the processes are listed")
		return nil, os.ErrPermission
	}
	meter.measure(nil)
}

func TestWorkersThatCannotBeMeasuredAreLoggedOnce(t *testing.T) {
	t.Parallel()
	core, logs := observer.New(zap.WarnLevel)
	meter := newOverrunMeter(zap.New(core))
	meter.private = func([]int) (map[int]uint64, error) { return nil, os.ErrPermission }
	for range 3 {
		meter.measure([]int{7})
	}
	if logs.FilterField(zap.Error(os.ErrPermission)).Len() != 1 {
		t.Errorf("the log has %v", logs.All())
	}
	meter.private = func([]int) (map[int]uint64, error) { return map[int]uint64{7: 100}, nil }
	if got := meter.measure([]int{7}); got[7] != 100 {
		t.Errorf("afterwards it measures %v", got)
	}
}
