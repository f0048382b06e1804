// SPDX-License-Identifier: Apache-2.0

// This file compares the decoder of heartbeats with the generated code.

package failure

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func encodedBeats(tb testing.TB, workers, executors int32) []byte {
	tb.Helper()
	beats := &storm.SupervisorWorkerHeartbeats{SupervisorID: "node", WorkerHeartbeats: []*storm.SupervisorWorkerHeartbeat{}}
	for w := range workers {
		hb := &storm.SupervisorWorkerHeartbeat{StormID: fmt.Sprint("topology-", w), TimeSecs: 77, Executors: []*storm.ExecutorInfo{}}
		for e := range executors {
			hb.Executors = append(hb.Executors, &storm.ExecutorInfo{TaskStart: w + e - 1, TaskEnd: 2 * e})
		}
		beats.WorkerHeartbeats = append(beats.WorkerHeartbeats, hb)
	}
	args, err := rpc.Encode(tb.Context(), &storm.NimbusSendSupervisorWorkerHeartbeatsArgs{Heartbeats: beats})
	if err != nil {
		tb.Fatal(err)
	}
	return args
}

// decodeAndCompare reports whether d accepts args, and fails if the generated code then reads something else.
func decodeAndCompare(t *testing.T, d *beatDecoder, args []byte) bool {
	t.Helper()
	if !d.decode(args) {
		return false
	}
	var want storm.NimbusSendSupervisorWorkerHeartbeatsArgs
	if err := rpc.Decode(t.Context(), args, &want); err != nil || !want.Heartbeats.Equals(&d.result) {
		t.Fatalf("%x was decoded as %v instead of %v, %v", args, &d.result, want.Heartbeats, err)
	}
	return true
}

func TestDecodeHeartbeats(t *testing.T) {
	narrow, wide := []byte(i32Field3+"\x00\x00\x00\x4d"), []byte(i64Field3+"\x00\x00\x00\x00\x00\x00\x00\x4d")
	var d beatDecoder
	for _, size := range [][2]int32{{3, 5}, {0, 0}, {1, 0}, {5, 3}, {2, maxLength}, {1, 1}} {
		both := encodedBeats(t, size[0], size[1])
		for writer, args := range map[string][]byte{"gust": both, "Storm 2": bytes.ReplaceAll(both, wide, nil), "Storm 3": bytes.ReplaceAll(both, narrow, nil)} {
			if !decodeAndCompare(t, &d, args) {
				t.Errorf("the heartbeat of %s with %v workers and executors is left to the generated code", writer, size)
			}
		}
	}
	whole := encodedBeats(t, 2, 2)
	for length := range whole {
		if d.decode(whole[:length]) {
			t.Errorf("the first %d of %d bytes are accepted", length, len(whole))
		}
	}
	if d.decode(bytes.ReplaceAll(whole, append(narrow, wide...), nil)) {
		t.Error("a heartbeat without a time is accepted")
	}
	if d.decode(encodedBeats(t, 1, maxLength+1)) {
		t.Error("a list above the limit is accepted")
	}
}

func FuzzDecodeHeartbeats(f *testing.F) {
	f.Add(encodedBeats(f, 3, 2), encodedBeats(f, 2, 3))
	f.Fuzz(func(t *testing.T, first, second []byte) {
		var d beatDecoder
		decodeAndCompare(t, &d, first)
		decodeAndCompare(t, &d, second)
	})
}
