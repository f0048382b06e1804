// SPDX-License-Identifier: Apache-2.0

package model_test

import (
	"runtime"
	"sync"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/parttest"
)

func TestChangesDoNotOverwriteEachOther(t *testing.T) {
	t.Parallel()
	m, first := parttest.Model()
	var group sync.WaitGroup
	for range 50 {
		group.Go(func() {
			err := m.Change(first.ID, func(current *model.Topology) error {
				base := *current.Base
				base.NumWorkers++
				runtime.Gosched() // A real change writes to the cluster state here.
				m.Update(first.ID, func(next model.Topology) model.Topology {
					next.Base = &base
					return next
				})
				return nil
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	if got := m.ByName("wc").Base.NumWorkers; got != 51 || first.Base.NumWorkers != 1 {
		t.Errorf("50 increments of 1 gave %d, and the first version has %d", got, first.Base.NumWorkers)
	}
}
