// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file changes the number of a sink's tasks.
//
// A task that no longer exists is retired: it may have a transaction to commit, and others to abort. A remaining task takes an entry with
// its handle, opens the sink once in its name, and deletes the entry with its first checkpoint. A crash before that repeats the opening.

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// retiredPrefix and a task's index as four big-endian bytes are the state key of that task's handle, which may be empty.
const retiredPrefix = 'r'

func retiredKey(index int) []byte {
	return binary.BigEndian.AppendUint32([]byte{retiredPrefix}, uint32(index))
}

func retiredIndex(key []byte) (index int, ok bool) {
	if len(key) != len(retiredKey(0)) || key[0] != retiredPrefix {
		return 0, false
	}
	return int(binary.BigEndian.Uint32(key[1:])), true
}

type sinkRescaler struct {
	from, to int
	// handles has an element for each old or retired task of a transactional sink, and identity has the entries that all tasks share.
	handles  map[int][]byte
	identity map[string][]byte
}

func rescaleSink(from, to int) graph.Rescaler {
	return &sinkRescaler{from: from, to: to, handles: map[int][]byte{}, identity: map[string][]byte{}}
}

func (r *sinkRescaler) Survey(task int, key, value []byte) error {
	switch index, retired := retiredIndex(key); {
	case retired:
		r.handles[index] = bytes.Clone(value)
	case string(key) == handleKey:
		r.handles[task] = bytes.Clone(value)
	case len(key) != 1 || !strings.Contains(identityKeys, string(key)):
		return fmt.Errorf("the sink's entry %q is damaged", key)
	case task == 0:
		r.identity[string(key)] = bytes.Clone(value)
	case r.handles[task] == nil:
		r.handles[task] = nil
	}
	return nil
}

func (r *sinkRescaler) Plan(emit graph.Emit) error {
	for index, handle := range r.handles {
		if index >= r.to {
			emit(index%r.to, retiredKey(index), handle)
		} else if len(handle) > 0 {
			emit(index, []byte(handleKey), handle)
		}
	}
	for task := r.from; task < r.to; task++ {
		for key, value := range r.identity {
			emit(task, []byte(key), value)
		}
	}
	return nil
}

func (r *sinkRescaler) Route(task int, key, value []byte, emit graph.Emit) error {
	if task < r.to && len(key) == 1 && string(key) != handleKey {
		emit(task, key, value)
	}
	return nil
}

// retirement has the retired tasks that a sink's task has taken over.
type retirement struct {
	// settled has those whose entries the next snapshot deletes, and deleted those whose deletion awaits its commit.
	settled, deleted []Task
	// visit opens the sink in the name of a task, and closes it.
	visit func(task Task, handle []byte) error
}

// settleRetired completes the transactions of the retired tasks. own is the task that has taken them over.
func (h *sinkHead[T]) settleRetired(ctx context.Context, own Task) error {
	h.visit = func(task Task, handle []byte) error {
		ctx, cancel := context.WithCancel(ctx)
		writer, err := h.sink.Open(ctx, task, handle)
		if cancel(); err != nil {
			return err
		}
		return writer.Close()
	}
	var handles [][]byte
	err := h.task.State().Each(func(key, value []byte) error {
		if index, ok := retiredIndex(key); ok {
			task := own
			task.Index, task.Count = index, index+1
			h.settled, handles = append(h.settled, task), append(handles, append([]byte(nil), value...))
		}
		return nil
	})
	for i := 0; i < len(handles) && err == nil; i++ {
		err = h.visit(h.settled[i], handles[i])
	}
	return h.wrap("complete the transactions of a task that was removed", err)
}

func (r *retirement) deleteRetired(changes *stateapi.Batch) {
	for _, task := range r.settled {
		changes.Delete(retiredKey(task.Index))
	}
	r.deleted, r.settled = r.settled, nil
}

// forgetRetired lets the sink remove what it has kept to recognize the last commit of the retired tasks.
func (r *retirement) forgetRetired(log *zap.Logger) {
	for _, task := range r.deleted {
		task.Confirm = nil
		if err := r.visit(task, nil); err != nil && !errors.Is(err, context.Canceled) {
			log.Warn("cannot clean up after a task that was removed", zap.Int("removed_task", task.Index), zap.Error(err))
		}
	}
	r.deleted = nil
}
