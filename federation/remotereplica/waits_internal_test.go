// SPDX-License-Identifier: Apache-2.0

package remotereplica

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

func TestAWaitForASiteOutlastsTheRetriesOfItsClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var c Replicator
		wait := func(err error) {
			_ = c.waits.during(stateapi.Name{Topology: "t"}, "us", func() error {
				<-time.After(4 * time.Second)
				return err
			})
		}
		wait(context.DeadlineExceeded)
		wait(context.DeadlineExceeded)
		if waits := c.Waits(); len(waits) != 1 || waits[0].Site != "us" || waits[0].For != 8*time.Second {
			t.Errorf("after two attempts: %+v", waits)
		}
		wait(nil)
		if waits := c.Waits(); len(waits) != 0 {
			t.Errorf("after the answer: %+v", waits)
		}
		wait(context.Canceled)
		<-time.After(2 * retryGap)
		if waits := c.Waits(); len(waits) != 0 {
			t.Errorf("after the client has gone: %+v", waits)
		}
	})
}
