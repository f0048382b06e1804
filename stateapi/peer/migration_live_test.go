// SPDX-License-Identifier: Apache-2.0

//go:build live

package peer_test

// This file tests a migration during which the state changes by more than a Feed can hold.

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

func TestMoveOfABusyState(t *testing.T) {
	for _, replicas := range []int{0, 1} {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			m := moving{newSite(t, replicas, 0), &bolt{t: t, def: definition(), truth: map[string]string{}}}
			m.pace = 128 << 10 // The images would take four minutes, and must outlast the commits even under the race detector.
			m.start("m0")
			m.start("m1")
			m.assign("m0")
			b, source := m.bolt, m.machines["m0"]
			b.open(source)
			m.awaitReplicated(b.def)
			const keys, perCommit, valueBytes = 8192, 512, 4096
			txid := int64(10)
			commit := func() {
				txid++
				v := map[string]string{fmt.Sprint("commit-", txid): "x"}
				for i := range perCommit {
					v[fmt.Sprint("large-", (int(txid)*perCommit+i)%keys)] = strings.Repeat(fmt.Sprintf("%8d", txid), valueBytes/8)
				}
				b.commit(txid, v)
			}
			for range keys / perCommit {
				commit()
			}
			m.setMigrationTarget("m1")
			for range 5 * shard.MaxFeedBytes / 4 / (perCommit * valueBytes) {
				commit()
			}
			if h := m.config().Heir; h.Stage != replica.Copying {
				t.Fatalf("the migration is no longer copying: %+v", h)
			}
			ended := make(chan error, 1)
			last := &bolt{t: t, m: source, session: b.session, truth: maps.Clone(b.truth)}
			go func() { ended <- last.writeUntilFenced() }()
			source.peers.LiftLimit()
			m.ready("m1")
			m.assign("m1")
			if err := <-ended; !errors.Is(err, stateapi.ErrFenced) {
				t.Fatalf("the old primary says %v", err)
			}
			b.truth = last.truth
			b.open(m.machines["m1"])
			if now := m.config(); now.Heir != (replica.MigrationTarget{}) || len(now.Sources[0]) > 0 {
				t.Fatalf("the state came from its replicas: %+v", now)
			}
			m.setMigrationTarget("")
			m.reboot("m1")
			m.worksOn("m1")
		})
	}
}
