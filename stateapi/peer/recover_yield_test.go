// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"testing"
	"time"
)

func TestALoadGivesWayToCodeOnlyAtItsStart(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		age         time.Duration
		downloading bool
		want        bool
	}{
		{serveAfter / 2, true, false},
		{time.Second, true, true},
		{time.Second, false, false},
		{yieldFor + time.Second, true, false},
	} {
		peers := &Peers{Downloading: func() bool { return c.downloading }, serveAfter: serveAfter}
		l := &loading{task: &task{peers: peers}}
		if got := l.givesWay(c.age); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
