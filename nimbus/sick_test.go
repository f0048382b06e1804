// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestALeaderWhoseDiskHangsLetsAStandbyLead(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewPowerDisk(t)
	leader := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.StormLocalDir: disk.Dir}, Tune: patient})
	standby := addStandby(t, leader)
	disk.Freeze()
	nimbustest.Until(t, "the standby leads", standby.Ready)
	if leader.Ready() {
		t.Error("both lead")
	}
}

func TestALeaderWhoseDiskIsFullOrReadOnlyLetsAStandbyLead(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	for name, spoil := range map[string]func(testing.TB, string){
		"Full":     func(tb testing.TB, dir string) { tb.Helper(); testbed.Fill(tb, dir) },
		"ReadOnly": testbed.MakeReadOnly,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disk := testbed.NewPowerDisk(t)
			leader := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.StormLocalDir: disk.Dir}, Tune: patient})
			standby := addStandby(t, leader)
			spoil(t, disk.Dir)
			nimbustest.Until(t, "the standby leads", standby.Ready)
			nimbustest.Submit(t, standby.Client(t), "words", nil, nimbustest.WordCount(1, 1, 1))
		})
	}
}

func TestALeaderWhoseBlobsAreOnAReadOnlyDiskLetsAStandbyLead(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewPowerDisk(t)
	leader := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.BlobstoreDir: disk.Dir}, Tune: patient})
	standby := addStandby(t, leader)
	testbed.MakeReadOnly(t, disk.Dir)
	nimbustest.Until(t, "the standby leads", standby.Ready)
	nimbustest.Submit(t, standby.Client(t), "words", nil, nimbustest.WordCount(1, 1, 1))
}
