// SPDX-License-Identifier: Apache-2.0

package election_test

import (
	"sync/atomic"
	"syscall"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/parttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestANimbusThatCannotTakeOverLetsTheNextOneLead(t *testing.T) {
	t.Parallel()
	connect, ports := parttest.ZooKeeper(t), closedPorts(t)
	var tried atomic.Bool
	elect(t, connect(), zap.NewNop(), ports[0], func() error {
		tried.Store(true)
		return syscall.EROFS
	})
	nimbustest.Until(t, "the first has tried", tried.Load)
	second, _ := elect(t, connect(), zap.NewNop(), ports[1], func() error { return nil })
	nimbustest.Until(t, "the second leads", second.Ready)
}
