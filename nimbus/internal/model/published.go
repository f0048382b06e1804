// SPDX-License-Identifier: Apache-2.0

// The assignments that supervisors poll, indexed by supervisor and encoded once.

package model

import (
	"context"
	"slices"
	"sync"

	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// Published is one version of a topology's WorkerAssignment. All supervisors that run a part of the topology share it.
type Published struct {
	ID         string
	Assignment *storm.Assignment

	once    sync.Once
	encoded []byte
	err     error
}

// Encoded returns the assignment in Thrift's binary protocol. The bytes must not be changed.
func (p *Published) Encoded(ctx context.Context) ([]byte, error) {
	p.once.Do(func() {
		p.encoded, p.err = rpc.Encode(ctx, p.Assignment)
		p.encoded = slices.Clone(p.encoded) // The encoder's buffer has unused capacity.
	})
	return p.encoded, p.err
}

// PublishedFor returns the assignments of the topologies that run on a supervisor.
func (m *Model) PublishedFor(node string) []*Published {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Clone(m.byNode[node])
}

// PublishedOnHost returns the assignments of the topologies that run on any supervisor of a host.
func (m *Model) PublishedOnHost(host string) []*Published {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Clone(m.byHost[host])
}

// publish updates the indexes when next replaces old. Either may be nil. The caller holds mu.
func (m *Model) publish(old, next *Topology) {
	if old != nil && next != nil && old.Assignment == next.Assignment && old.WorkerAssignment() == next.WorkerAssignment() && old.Held == next.Held {
		return
	}
	if old != nil && old.Assignment != nil {
		for node, host := range old.Assignment.NodeHost {
			m.byNode.remove(node, old.ID)
			m.byHost.remove(host, old.ID)
		}
	}
	if next != nil && next.Assignment != nil && !next.Held {
		p := &Published{ID: next.ID, Assignment: next.WorkerAssignment()}
		for node, host := range next.Assignment.NodeHost {
			m.byNode.add(node, p)
			m.byHost.add(host, p)
		}
	}
}

// publishedIndex lists assignments by supervisor id or by host.
type publishedIndex map[string][]*Published

func (x publishedIndex) add(key string, p *Published) {
	if !slices.Contains(x[key], p) {
		x[key] = append(x[key], p)
	}
}

func (x publishedIndex) remove(key, id string) {
	x[key] = slices.DeleteFunc(x[key], func(p *Published) bool { return p.ID == id })
	if len(x[key]) == 0 {
		delete(x, key)
	}
}
