// SPDX-License-Identifier: Apache-2.0

// This file has the advice for a worker that has run out of memory.

package problems

import (
	"cmp"
	"fmt"
)

// moreHeap returns the advice for a full heap. A request gives the whole heap to the component that has run out of it, in addition to what
// the others have.
func (t *Topology) moreHeap(w *Worker) string {
	dump := "the file heapdump beside its worker.log shows what fills it"
	if w.NoHeapDump {
		dump = "-XX:+HeapDumpOnOutOfMemoryError there would show what fills it"
	}
	if w.HeapFixedBy != "" {
		return fmt.Sprintf("raise -Xmx in %s, which sets its heap; %s", w.HeapFixedBy, dump)
	}
	advice := fmt.Sprintf("its heap has %d MB", w.HeapMB)
	if !w.NoHeapDump {
		advice += ", and " + dump
	}
	if !w.HeapAssigned {
		return advice + "; for a larger one" + t.doubleHeap(w.HeapMB)
	}
	component := cmp.Or(w.Component, "COMPONENT")
	if c := t.fatalError(w); c != nil {
		component = c.ID
	}
	return advice + "; for a larger one, raise the request of one of its components" + t.request(component, "onheap", w.HeapMB)
}

// moreMemory returns the advice for a worker that has exceeded the limit of its control group.
func (t *Topology) moreMemory(w *Worker) string {
	const advice = "make its components use less memory, or raise its limit"
	if !w.HeapAssigned {
		return advice + t.doubleHeap(w.MemoryMB)
	}
	return advice + t.request(cmp.Or(w.Component, "COMPONENT"), "offheap", w.MemoryMB)
}

// doubleHeap returns the command for a worker whose components request no memory.
func (t *Topology) doubleHeap(mb int64) string {
	return fmt.Sprintf(`: storm rebalance %s -w 0 -t '{"worker.heap.memory.mb": %d}'`, t.word(), 2*mb)
}

func (t *Topology) request(component, kind string, mb int64) string {
	return fmt.Sprintf(`: storm rebalance %s -w 0 -r '{%q: {"topology.component.resources.%s.memory.mb": %d}}'`, t.word(), component, kind, mb)
}
