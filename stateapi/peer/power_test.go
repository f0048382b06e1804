// SPDX-License-Identifier: Apache-2.0

package peer_test

import (
	"errors"
	"os"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// TestReplicasSurvivePowerLoss cuts the power of the only replica host and loses the primary for good. The replica consists of
// the images that the host was sent when it joined, with or without later commits.
func TestReplicasSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	for name, laterCommits := range map[string]int{"Images": 0, "Commits": 5} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := testbed.NewPowerDisk(t)
			s := newSite(disk.Tolerant(), 1, 1)
			b := &bolt{t: t, def: definition(), truth: map[string]string{}}
			b.open(s.machines["m0"])
			b.commit(1, values(1, 3000))
			s.start("m1")
			s.machines["m1"].stop()
			s.machines["m1"].dir = disk.Dir
			s.start("m1")
			s.awaitReplicated(b.def)
			for txid := 2; txid < 2+laterCommits; txid++ {
				b.commit(int64(txid), values(txid, 300))
			}
			disk.Cut()
			s.lose("m0")
			host := s.machines["m1"]
			host.stop()
			b.must(errors.Join(os.RemoveAll(host.memory), os.Mkdir(host.memory, 0o700)))
			disk.Reboot()

			s.start("m1")
			if laterCommits > 0 { // a commit is not acknowledged before the host has the record too
				s.replaceClusterState(replica.Word{})
				s.survey()
			}
			s.move(b.def, "m1")
			b.open(s.machines["m1"])
			b.check()
		})
	}
}
