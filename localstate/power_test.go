// SPDX-License-Identifier: Apache-2.0

package localstate_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	open := func() *localstate.Store {
		return localstate.NewWithBackup(filepath.Join(disk.Dir, "supervisor", "localstate"), time.Now, zap.NewNop())
	}
	before := open()
	if err := errors.Join(before.SetSupervisorID("s1"), before.ApproveWorker("w1", 6700)); err != nil {
		t.Fatal(err)
	}
	disk.Cut()
	disk.Reboot()
	after := open()
	id, err := after.SupervisorID()
	workers, err2 := after.ApprovedWorkers()
	if id != "s1" || workers["w1"] != 6700 || err != nil || err2 != nil {
		t.Errorf("after the power loss: id %q (%v), workers %v (%v)", id, err, workers, err2)
	}
}
