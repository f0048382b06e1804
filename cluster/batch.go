// SPDX-License-Identifier: Apache-2.0

// This file gathers writes that belong together into one atomic multi.

package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"path"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// batchTries limits how often a batch is retried when others change the same znodes at the same time.
const batchTries = 8

// Batch collects writes that happen together or not at all. It is not safe for use by several goroutines.
type Batch struct {
	state  *State
	writes []write
	err    error
}

type write struct {
	node  string
	data  []byte
	flags int32
	keep  bool // an existing node is left as it is
	drop  bool // remove instead of write
}

// Batch starts an empty batch.
func (s *State) Batch() *Batch { return &Batch{state: s} }

// Commit is Batch.Commit, for callers that know the cluster state only through an interface.
func (*State) Commit(ctx context.Context, b *Batch) error { return b.Commit(ctx) }

// SetStorm adds the write of a topology's state.
func (b *Batch) SetStorm(ctx context.Context, topologyID string, base *storm.StormBase) {
	b.put(ctx, stormsDir, topologyID, base)
}

// RemoveStorm adds the removal of a topology's state.
func (b *Batch) RemoveStorm(topologyID string) { b.remove(stormsDir, topologyID) }

// SetAssignment adds the write of a topology's assignment.
func (b *Batch) SetAssignment(ctx context.Context, topologyID string, assignment *storm.Assignment) {
	b.put(ctx, assignmentsDir, topologyID, assignment)
}

// RemoveAssignment adds the removal of a topology's assignment.
func (b *Batch) RemoveAssignment(topologyID string) { b.remove(assignmentsDir, topologyID) }

// SetCredentials adds the write of a topology's credentials.
func (b *Batch) SetCredentials(ctx context.Context, topologyID string, credentials *storm.Credentials) {
	b.put(ctx, credentialsDir, topologyID, credentials)
}

// RemoveCredentials adds the removal of a topology's credentials.
func (b *Batch) RemoveCredentials(topologyID string) { b.remove(credentialsDir, topologyID) }

// RemoveLogConfig adds the removal of a topology's log levels.
func (b *Batch) RemoveLogConfig(topologyID string) { b.remove(logConfigsDir, topologyID) }

// MakeTopology adds the znodes below which a topology's workers write statistics and errors.
func (b *Batch) MakeTopology(topologyID string) {
	for _, dir := range []string{workerBeatsDir, errorsDir} {
		b.add(dir, topologyID, write{data: nodeMark(), keep: true})
	}
}

// AddBlob adds the znode that registers a Nimbus as a holder of a blob.
func (b *Batch) AddBlob(key string, id NimbusID, sequence int32) {
	b.addBlob(key, id, sequence, write{data: nodeMark(), keep: true})
}

// addBlob is AddBlob with the write of the znode that lists the blob.
func (b *Batch) addBlob(key string, id NimbusID, sequence int32, listing write) {
	b.add(blobstoreDir, key, listing)
	b.add(blobSequencesDir, key, write{data: binary.BigEndian.AppendUint32(nil, uint32(sequence))})
	if b.err == nil {
		b.add(blobstoreDir+"/"+key, fmt.Sprintf("%s-%d", id, sequence), write{data: nodeMark(), flags: zk.FlagEphemeral})
	}
}

func (b *Batch) put(ctx context.Context, dir, name string, value thrift.TStruct) {
	data, err := b.state.format.Encode(ctx, value)
	if err != nil {
		b.err = errors.Join(b.err, err)
		return
	}
	b.add(dir, name, write{data: data})
}

func (b *Batch) remove(dir, name string) { b.add(dir, name, write{drop: true}) }

func (b *Batch) add(dir, name string, w write) {
	node, err := znode.Child(dir, name)
	if err != nil {
		b.err = errors.Join(b.err, err)
		return
	}
	w.node = node
	b.writes = append(b.writes, w)
}

// Commit performs the batch. The first attempt assumes that the znodes to write do not exist and that those to remove do. After a conflict,
// it checks which exist and tries again. A batch cannot remove a znode that has children.
//
// Repeating a batch after a lost connection has the same result. If the error is ErrOutcomeUnknown, the batch may have been applied.
func (b *Batch) Commit(ctx context.Context) error {
	if b.err != nil {
		return b.err
	}
	size := 0
	for _, w := range b.writes {
		size += len(w.data) + 2*(len(b.state.root)+len(w.node)+znode.OpCost) // an ephemeral znode is deleted and recreated
	}
	if err := znode.CheckSize(b.firstNode(), size); err != nil {
		return err
	}
	known := map[string]bool{} // the first attempt assumes that no znode exists
	for try := 0; ; try++ {
		var err error
		if try > 0 {
			known, err = b.findExisting(ctx)
		}
		if err == nil {
			err = b.send(ctx, b.operations(known))
		}
		switch {
		case try > 0 && abandoned(err) && !errors.Is(err, ErrOutcomeUnknown):
			return b.state.outcomeUnknown(err) // it may have conflicted with its own earlier attempt, whose answer was lost
		case !errors.Is(err, zk.ErrNodeExists) && !errors.Is(err, zk.ErrNoNode) || try == batchTries-1:
			return err
		}
	}
}

// send performs operations in one multi.
func (b *Batch) send(ctx context.Context, ops []any) error {
	if len(ops) == 0 {
		return nil
	}
	err := b.state.change(ctx, func() error {
		_, err := b.state.multi(ops...)
		return err
	})
	if err != nil {
		return fmt.Errorf("write %d nodes from %s: %w", len(ops), b.firstNode(), err)
	}
	return nil
}

func (b *Batch) firstNode() string {
	if len(b.writes) == 0 {
		return ""
	}
	return b.writes[0].node
}

// operations turns the writes into operations for the nodes that are known to exist.
func (b *Batch) operations(known map[string]bool) []any {
	var ops []any
	for _, w := range b.writes {
		full := b.state.root + w.node
		exists, looked := known[w.node]
		switch {
		case w.drop && looked && !exists, w.keep && exists:
		case w.drop:
			ops = append(ops, &zk.DeleteRequest{Path: full, Version: -1})
		case exists && w.flags == zk.FlagEphemeral: // it may belong to another session, so it is recreated
			ops = append(ops, &zk.DeleteRequest{Path: full, Version: -1}, b.state.creation(full, w.data, w.flags))
		case exists:
			ops = append(ops, &zk.SetDataRequest{Path: full, Data: w.data, Version: -1})
		default:
			ops = append(ops, b.state.creation(full, w.data, w.flags))
		}
	}
	return ops
}

// findExisting finds out which of the batch's nodes exist, and makes parents that are missing.
func (b *Batch) findExisting(ctx context.Context) (map[string]bool, error) {
	inBatch := map[string]bool{}
	known := map[string]bool{}
	for _, w := range b.writes {
		inBatch[w.node] = true
		if parent := path.Dir(w.node); !inBatch[parent] && !w.drop {
			if err := b.state.mkdir(ctx, parent); err != nil {
				return nil, err
			}
		}
		err := b.state.call(ctx, func() error {
			exists, _, err := b.state.conn.Exists(b.state.root + w.node)
			known[w.node] = exists
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("inspect %s: %w", w.node, err)
		}
	}
	return known, nil
}
