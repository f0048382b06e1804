// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file fills the disk of a supervisor that stores erasure-coded pieces. The launcher fails the test if Nimbus gives one up too early.

package state

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestPiecesLeaveAFullDisk(t *testing.T) {
	names := []string{"one", "two", "three", "four", "five"}
	dir := t.TempDir()
	disk := func(name string) string { return filepath.Join(dir, "local", name, "state", "copies") }
	for _, name := range names {
		testbed.SmallDisk(t, disk(name), "256m")
	}
	m := newMachinesUsing(t, sharedMemory, dir, nil, []string{`gust.state.erasure: "2-of-3"`}, names...)
	primary := m.submitAlone("compat.pause.ms=5")
	codedWithout := func(host replica.Peer) func() bool {
		return func() bool {
			return !slices.ContainsFunc(m.records(), func(r statestore.Record) bool {
				c := r.Config
				return c.Data != 2 || slices.ContainsFunc(c.Copies, func(hosts []replica.Peer) bool {
					return len(hosts) != 3 || slices.Contains(hosts, host)
				})
			})
		}
	}
	m.await("the states to be coded", codedWithout(""))

	full := m.records()[0].Config.Copies[0][0]
	testbed.Fill(t, disk(m.nameOf(full)))
	m.await("the pieces to leave the full disk", codedWithout(full))
	m.site.Daemon(primary).Kill() // lose cannot remove a mounted disk
	m.killWorkers()
	m.acked(numbers)
	m.replaysExplain(m.judge(m.killWorkers))
}
