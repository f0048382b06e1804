// SPDX-License-Identifier: Apache-2.0

// Tests that measurements expire.

package health

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

func TestUsageExpires(t *testing.T) {
	t.Parallel()
	var table usageTable
	start, workers := time.Unix(1e9, 0), []monitor.WorkerUsage{{Port: 6700}}
	table.put("a", workers, start)
	late := start.Add(usageTTL + time.Second)
	if len(table.of("a", start.Add(usageTTL))) != 1 || table.of("a", late) != nil || table.of("b", start) != nil {
		t.Error("a measurement is not shown for exactly its time to live")
	}
	if table.put("b", workers, late); len(table.reports) != 1 {
		t.Errorf("the table keeps %v", table.reports)
	}
}
