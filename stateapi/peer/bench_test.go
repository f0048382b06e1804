// SPDX-License-Identifier: Apache-2.0

// This file benchmarks commits with one replica, and a recovery, all in one process.

package peer_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

// BenchmarkCommit prepares and commits 10,000 changed keys.
func BenchmarkCommit(b *testing.B) {
	s := newSite(b, 1, 3)
	c := &bolt{t: b, def: definition(), truth: map[string]string{}}
	c.def.Shards = stateapi.DefaultShards
	c.open(s.machines["m0"])
	s.awaitReplicated(c.def)
	txid := int64(0)
	for b.Loop() {
		b.StopTimer()
		var batch stateapi.Batch
		for i := range 10_000 {
			batch.Put(strconv.AppendInt(nil, int64(i*7919%1_000_003), 10), make([]byte, 8))
		}
		b.StartTimer()
		txid++
		c.must(c.m.store.Prepare(b.Context(), c.session, txid, batch.Bytes()))
		_, err := c.m.store.Commit(b.Context(), c.session, txid)
		c.must(err)
	}
}

// BenchmarkRecover recovers 256 MB on another machine.
func BenchmarkRecover(b *testing.B) {
	s := newSite(b, 1, 5)
	c := &bolt{t: b, def: definition(), truth: map[string]string{}}
	c.def.Shards = stateapi.DefaultShards
	c.open(s.machines["m0"])
	const size = 256 << 20
	var batch stateapi.Batch
	value := make([]byte, 1000)
	for i := range size / (len(value) + 40) {
		batch.Put(strconv.AppendInt(nil, int64(i), 10), value)
		if i%5_000 == 4_999 {
			_, err := c.m.store.Write(b.Context(), c.session, batch.Bytes())
			c.must(err)
			batch = stateapi.Batch{}
		}
	}
	s.awaitReplicated(c.def)
	b.SetBytes(size)
	b.ResetTimer()
	for i := range b.N {
		next := s.machines["m1"]
		if i%2 == 1 {
			next = s.machines["m0"]
		}
		s.move(c.def, next.id)
		c.open(next)
		b.StopTimer()
		s.awaitReplicated(c.def)
		b.StartTimer()
	}
}

// BenchmarkSmallCommits changes 20 entries of 1 KB at a time in a state of 512 MB. It takes 15,000 commits to include compactions of the
// replica and a snapshot.
func BenchmarkSmallCommits(b *testing.B) {
	const entries = 512 << 10
	s := newSite(b, 1, 2)
	c := &bolt{t: b, def: definition()}
	c.def.Shards = stateapi.DefaultShards
	c.open(s.machines["m0"])
	s.awaitReplicated(c.def)
	value, next := make([]byte, 1016), 0
	write := func(n int) {
		var batch stateapi.Batch
		for range n {
			next++
			batch.Put(strconv.AppendInt(nil, int64(next%entries), 10), value)
		}
		_, err := c.m.store.Write(b.Context(), c.session, batch.Bytes())
		c.must(err)
	}
	for next < entries {
		write(8192)
	}
	var took []time.Duration
	for b.Loop() {
		began := time.Now()
		write(20)
		took = append(took, time.Since(began))
	}
	slices.Sort(took)
	for unit, at := range map[string]int{"p50-ms": len(took) / 2, "p99-ms": len(took) * 99 / 100, "longest-ms": len(took) - 1} {
		b.ReportMetric(took[at].Seconds()*1000, unit)
	}
}
