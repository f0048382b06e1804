// SPDX-License-Identifier: Apache-2.0

package kafka

// This file lets a source with a pattern continue after one of its topics has been deleted.

import (
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

// deletedPartition keeps its position and does not end, because the topic may only be hidden for now, or may be created again.
type deletedPartition[T any] struct {
	source *source[T]
	id     string
	stored []byte
}

func (r *reader[T]) assignDeleted(p kafkaclient.Partition, stored []byte) (dataflow.SplitReader[T], error) {
	if !r.source.skipRemoved {
		// A broker that has just started may not know the topic yet, so this does not halt the job.
		return nil, fmt.Errorf("the checkpoint has a position in %v, but that topic has been deleted, or this user may no longer describe it; "+
			"to continue without its unread records, add the option kafka.SkipRemoved", p)
	}
	r.log.Warn("continuing without a partition whose topic no longer exists", zap.Stringer("partition", p))
	return &deletedPartition[T]{r.source, p.String(), stored}, nil
}

func (d *deletedPartition[T]) Read(out *dataflow.Output[T]) error {
	s := d.source
	s.mu.Lock()
	listed := s.listed
	s.mu.Unlock()
	if _, back := slices.BinarySearchFunc(listed, dataflow.Split{ID: d.id}, compareSplits); back {
		return fmt.Errorf("the partition %s exists again, and is read after a rollback", d.id)
	}
	if out.SetBacklog(0); s.bounded {
		out.End()
	} else if s.discover > 0 {
		out.RetryAfter(s.discover)
	}
	return nil
}

func (d *deletedPartition[T]) Position() ([]byte, error) { return d.stored, nil }

// Ended implements dataflow.EndListener. It reports a partition that an earlier build has ended, and that this one would go on reading.
func (r *reader[T]) Ended(split dataflow.Split, _ []byte) error {
	topic := split.ID[:max(strings.LastIndexByte(split.ID, '-'), 0)]
	if !r.source.bounded && kafkaclient.Selects(r.source.topics, topic) {
		r.report(fmt.Errorf("the partition %s is not read, because it has ended under an earlier build of the job; "+
			"to read it again, rename the source and list its old name in Dataflow.Removed", split.ID))
	}
	return nil
}
