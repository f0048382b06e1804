// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"encoding/json"
	"math"
	"reflect"
	"testing"
)

func twoWorkers(cpu float64) UsageReport {
	return UsageReport{Supervisor: "s1", Workers: []WorkerUsage{
		{Topology: "wörter-1", Port: 6700, CPU: 1.0 / 3, Memory: 5 << 40, Processes: 3},
		{Topology: "t-2", Port: -1, CPU: cpu, Processes: -1},
	}}
}

func TestUsageReportsSurviveTheirEncoding(t *testing.T) {
	for _, want := range []UsageReport{{}, {Supervisor: "idle"}, twoWorkers(250)} {
		if got, err := decodeUsage(want.encode()); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
	}
	whole := twoWorkers(1).encode()
	for _, bad := range [][]byte{nil, whole[:9], whole[:len(whole)-1], twoWorkers(math.NaN()).encode(), twoWorkers(math.Inf(1)).encode()} {
		if got, err := decodeUsage(bad); err == nil {
			t.Errorf("%x is accepted as %+v", bad, got)
		}
	}
}

func FuzzUsageReport(f *testing.F) {
	f.Add(twoWorkers(1).encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := decodeUsage(data)
		if err != nil {
			return
		}
		if _, err := json.Marshal(r); err != nil || len(r.encode()) != len(data) {
			t.Errorf("%x is accepted as %+v, %v", data, r, err)
		}
	})
}
