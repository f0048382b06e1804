// SPDX-License-Identifier: Apache-2.0

package model_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestPublishedAssignmentsFollowTheModel(t *testing.T) {
	t.Parallel()
	m, wc := parttest.Model()
	want := func(node, dir string) {
		t.Helper()
		for _, other := range []string{"a", "b"} {
			if list := m.PublishedFor(other); other != node && len(list) != 0 || other == node && len(list) != 1 {
				t.Fatalf("supervisor %s gets %d assignments while the topology runs on %q", other, len(list), node)
			}
			if !slices.Equal(m.PublishedOnHost("host-"+other), m.PublishedFor(other)) {
				t.Errorf("supervisor %s and its host get different assignments", other)
			}
		}
		for _, p := range m.PublishedFor(node) {
			data, err := p.Encoded(t.Context())
			testbed.Must(t, err)
			got := storm.NewAssignment()
			testbed.Must(t, rpc.Decode(t.Context(), data, got))
			if got.MasterCodeDir != dir {
				t.Errorf("supervisor %s gets the assignment %q, want %q", node, got.MasterCodeDir, dir)
			}
		}
	}
	change := func(f func(*model.Topology)) {
		m.Update(wc.ID, func(next model.Topology) model.Topology {
			f(&next)
			return next
		})
	}
	want("a", "")
	before := m.PublishedFor("a")[0]
	if change(func(next *model.Topology) { next.Status = "new" }); m.PublishedFor("a")[0] != before {
		t.Error("a change of the status discarded the encoded assignment")
	}
	change(func(next *model.Topology) {
		next.Assignment = &storm.Assignment{MasterCodeDir: "moved", NodeHost: map[string]string{"b": "host-b"}}
	})
	want("b", "moved")
	change(func(next *model.Topology) {
		next.MultiSite, next.FullAssignment = &model.MultiSite{}, &storm.Assignment{MasterCodeDir: "all sites"}
	})
	want("b", "all sites")
	m.Load([]*model.Topology{wc}, nil, time.Now())
	want("a", "")
	m.Remove(wc.ID)
	want("", "")
}
