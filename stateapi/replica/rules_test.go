// SPDX-License-Identifier: Apache-2.0

// This file tests single rules; internal/testbed/replicasim tests them together.

package replica_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/stateapi/replica"
)

func complete(epoch uint64, p replica.Position) replica.Replica {
	return replica.Replica{Epoch: epoch, Complete: true, Position: p}
}

func TestReplicaRefusesAnOldEpochAndAGap(t *testing.T) {
	t.Parallel()
	c := complete(3, replica.Position{Last: 7})
	if v, _ := c.Append(2, replica.Change{Number: 8, Kind: replica.Prepare, Shards: 1}, 7); v != replica.Refused {
		t.Errorf("an older epoch's record: %v", v)
	}
	if v, _ := c.Append(3, replica.Change{Number: 9, Kind: replica.Prepare, Shards: 1}, 8); v != replica.Gap {
		t.Errorf("a record after one that never came: %v", v)
	}
	if v, e := c.Append(3, replica.Change{Number: 7, Kind: replica.Prepare, Shards: 1}, 6); v != replica.Taken || e != (replica.Effect{}) {
		t.Errorf("a record again: %v %v", v, e)
	}
	if c.Seal(2) {
		t.Error("Seal with an older epoch = true, want false")
	}
	if !c.Seal(4) {
		t.Error("Seal with a newer epoch = false, want true")
	}
	if c.Epoch != 4 {
		t.Errorf("the epoch after the seals is %d, want 4", c.Epoch)
	}
	if v, _ := c.Append(3, replica.Change{Number: 8, Kind: replica.Prepare, Shards: 1}, 7); v != replica.Refused {
		t.Errorf("a record after the seal: %v", v)
	}
}

func TestPrimaryWaitsForEveryReplicaAndNotForLearners(t *testing.T) {
	t.Parallel()
	o := replica.NewPrimary(make([]replica.Position, 2), replica.FirstNumber(1), replica.Change{})
	o.Configure(0, 1, []replica.Peer{"a"}, nil, []replica.Peer{"l"})
	if r := o.Propose(replica.Write, 0, 0b10, 0); r.Shards != 0b11 {
		t.Errorf("the record touches %b, want shard 0 too", r.Shards)
	}
	o.Synced("a", 0, 1, replica.Position{})
	o.Answered("a", 0, 1, o.Current().Number, replica.Taken)
	if o.Done() {
		t.Error("done before Nimbus named the replicas of shard 1")
	}
	o.Configure(1, 1, []replica.Peer{"b"}, nil, nil)
	if diff := cmp.Diff([]replica.Peer{"b"}, o.Waiting()); diff != "" || o.Done() {
		t.Errorf("waits for the wrong ones (-want +got):\n%s", diff)
	}
	o.Synced("b", 1, 1, replica.Position{})
	sends := o.Sends("b")
	if len(sends) != 1 {
		t.Fatalf("b is sent %+v, want one part", sends)
	}
	if sends[0].Shard != 1 {
		t.Errorf("b is sent shard %d, want 1", sends[0].Shard)
	}
	if sends[0].Previous != 0 {
		t.Errorf("the preceding change is %d, want 0", sends[0].Previous)
	}
	o.Answered("b", 1, 1, o.Current().Number, replica.Taken)
	if !o.Done() {
		t.Errorf("not done, waits for %v", o.Waiting())
	}
}

func TestResolve(t *testing.T) {
	t.Parallel()
	prepare := replica.Change{Number: 5, Kind: replica.Prepare, TxID: 9, Shards: 0b11}
	write := replica.Change{Number: 6, Kind: replica.Write, Shards: 0b11}
	at := func(last uint64, change func(*replica.Position)) replica.Replica {
		p := replica.Position{Last: last, Committed: 2, CommittedTx: 8, Written: 3}
		change(&p)
		return complete(1, p)
	}
	before := at(3, func(*replica.Position) {})
	pending := at(5, func(p *replica.Position) { p.Pending = prepare })
	writing := at(6, func(p *replica.Position) { p.Writing = write })
	both := at(6, func(p *replica.Position) { p.Pending, p.Writing = prepare, write })
	committed := at(7, func(p *replica.Position) { p.Committed, p.CommittedTx = 5, 9 })
	written := at(7, func(p *replica.Position) { p.Written = 6 })
	const leave, apply, forget = replica.Leave, replica.Apply, replica.Forget
	cases := map[string]struct {
		found            []replica.Replica
		writing, pending []replica.Step
		prepared         uint64
		tx               int64
	}{
		"PrepareEverywhereStays":       {[]replica.Replica{pending, pending}, []replica.Step{leave, leave}, []replica.Step{leave, leave}, 5, 8},
		"PrepareInPartGoes":            {[]replica.Replica{pending, before}, []replica.Step{leave, leave}, []replica.Step{forget, leave}, 0, 8},
		"CommitInPartGoesOn":           {[]replica.Replica{pending, committed}, []replica.Step{leave, leave}, []replica.Step{apply, leave}, 0, 9},
		"WriteEverywhereStays":         {[]replica.Replica{writing, writing}, []replica.Step{apply, apply}, []replica.Step{leave, leave}, 0, 8},
		"WriteInPartGoes":              {[]replica.Replica{before, writing}, []replica.Step{leave, forget}, []replica.Step{leave, leave}, 0, 8},
		"WriteBeforeANewerCounts":      {[]replica.Replica{written, writing}, []replica.Step{leave, apply}, []replica.Step{leave, leave}, 0, 8},
		"WriteLeavesWhatIsPrepared":    {[]replica.Replica{both, both}, []replica.Step{apply, apply}, []replica.Step{leave, leave}, 5, 8},
		"WriteInPartLeavesThePrepared": {[]replica.Replica{both, pending}, []replica.Step{forget, leave}, []replica.Step{leave, leave}, 5, 8},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, err := replica.Resolve(c.found)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.writing, d.Writing); diff != "" {
				t.Errorf("steps for the Writes (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.pending, d.Pending); diff != "" {
				t.Errorf("steps for the Prepares (-want +got):\n%s", diff)
			}
			if d.Prepared.Number != c.prepared {
				t.Errorf("the prepared change is %d, want %d", d.Prepared.Number, c.prepared)
			}
			if d.At[0].CommittedTx != c.tx {
				t.Errorf("the committed txid is %d, want %d", d.At[0].CommittedTx, c.tx)
			}
		})
	}
	if _, err := replica.Resolve([]replica.Replica{{}}); err == nil {
		t.Error("an incomplete replica made a state")
	}
}

// The primary has missed the record that dropped the replica, which its host may have deleted by now.
func TestAReplicaThatIsALearnerAgainIsAskedAndReportedAgain(t *testing.T) {
	t.Parallel()
	o := replica.NewPrimary(make([]replica.Position, 1), 0, replica.Change{})
	for _, epoch := range []uint64{1, 4} {
		o.Configure(0, epoch, nil, nil, []replica.Peer{"a"})
		if len(o.Ready()) != 0 {
			t.Errorf("epoch %d: reported unasked", epoch)
		}
		if o.Synced("a", 0, epoch, replica.Position{}); len(o.Ready()) != 1 {
			t.Errorf("epoch %d: not reported", epoch)
		}
		o.Configure(0, epoch+1, []replica.Peer{"a"}, nil, nil)
	}
}
