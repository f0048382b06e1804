// SPDX-License-Identifier: Apache-2.0

package rates_test

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// TestMemoryOfManyHours fills the histories of 300 topologies. The collector may double what is live, so they get a third of the 50 MB
// that the row history-memory of the bench allows a whole Nimbus.
func TestMemoryOfManyHours(t *testing.T) { //nolint:paralleltest // it measures the heap
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	var f monitor.Flow
	for i := range 10 {
		f.Components = append(f.Components, monitor.Component{ID: strconv.Itoa(i), Executors: 1})
	}
	before, all := heap(), make([]rates.History, 300)
	for i := range all {
		all[i].Step = 10 * time.Second
		for point := range int64(2 * rates.Points) {
			all[i].Add(&f, time.Unix(1+10*point, 0))
		}
	}
	taken := heap() - before
	if t.Logf("%.1f MB", float64(taken)/1e6); 3*taken > 50e6 || len(all[0].Columns("9", 0).Data[0]) != rates.Points {
		t.Error("the histories are too large, or not full")
	}
}
