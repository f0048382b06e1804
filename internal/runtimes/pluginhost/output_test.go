// SPDX-License-Identifier: Apache-2.0

// This file tests the limit on what plug-ins can write to the log.

package pluginhost

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestOutputIsRateLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const printed = 50_000
		core, logs := observer.New(zap.InfoLevel)
		o := &output{log: zap.New(core)}
		_, _ = o.Write(append(bytes.Repeat([]byte("still waiting\n"), printed-1), "the last of the flood\n"...))
		logged := logs.FilterMessage("plug-in output").Len()
		if warnings := logs.FilterLevelExact(zap.WarnLevel).Len(); logged < 1000 || logged == printed || warnings != 1 {
			t.Fatalf("%d of %d lines are logged, with %d warnings", logged, printed, warnings)
		}
		if last := o.last[len(o.last)-1]; last != "the last of the flood" {
			t.Errorf("the last line that is kept is %q", last)
		}
		<-time.After(time.Minute) // on the fake clock
		_, _ = o.Write([]byte("later\n"))
		if logs.FilterField(zap.Int("lines", printed-logged)).Len() != 1 || logs.FilterField(zap.String("line", "later")).Len() != 1 {
			t.Errorf("a minute later, the log ends in %v", logs.All()[logged:])
		}
	})
}
