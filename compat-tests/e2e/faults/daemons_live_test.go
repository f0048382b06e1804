// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the faults of daemons_test.go and disk_test.go on a site with the embedded cluster state.

package faults

import (
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// TestDaemons shares one site and one topology among faults; each leaves both whole.
func TestDaemons(t *testing.T) {
	disks := map[string]string{gustcluster.ZooKeeper: smallDisk(t, "24m"), gustcluster.Nimbus: smallDisk(t, "96m"), supB: smallDisk(t, "192m")}
	s := open(t, gustcluster.Options{
		Dir:         t.TempDir(),
		Supervisors: map[string]string{supA: "localhost", supB: "127.0.0.2", supC: "localhost"},
		Slots:       2,
		Local:       disks,
		MoreOf: map[string][]string{
			// So the loss of a supervisor is seen while somebody waits for the test.
			supA: {"storm.zookeeper.session.timeout: 6000"},
			supB: {"storm.zookeeper.session.timeout: 6000"},
			supC: {"storm.zookeeper.session.timeout: 6000"},
		},
	})
	r := startRig(t, s)
	runFaults(t, []fault{
		{"SupervisorKilled", r.supervisorKilled},
		{"AdoptedWorkerKilled", r.adoptedWorkerKilled},
		{"NimbusKilled", r.nimbusKilled},
		{"StateKilled", r.stateKilled},
		{"ZnodeDamaged", r.znodeDamaged},
		{"StateDamaged", r.stateDamaged},
		{"LocalStateTorn", r.localStateTorn},
		{"BlobDamaged", r.blobDamaged},
		{"BlobDamagedMeanwhile", r.blobDamagedMeanwhile},
		{"KilledWhileWorkerStarts", r.killedWhileWorkerStarts},
		{"NimbusDiskFull", r.nimbusDiskFull},
		{"StateDiskFull", r.stateDiskFull},
		{"LocalStateDamaged", r.localStateDamaged},
		{"SupervisorDiskFull", r.supervisorDiskFull},
		{"SupervisorLostWithWorkers", r.supervisorLostWithWorkers},
		{"SupervisorDiesAgainAndAgain", r.supervisorDiesAgainAndAgain},
		{"AllKilled", r.allKilled},
	})
}
