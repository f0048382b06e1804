// SPDX-License-Identifier: Apache-2.0

package multisite

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestWhatIsBelievedIsBounded(t *testing.T) {
	t.Parallel()
	plan := Plan{Components: []Component{{ID: "count", First: 1, Last: 5000}}, Placement: Placement{Sites: map[string][]string{"count": {"us"}}}}
	long := strings.Repeat("x", 5000)
	reported := Stats{Version: long, Errors: map[string][]*storm.ErrorInfo{}}
	for task := int32(1); task <= 5000; task++ {
		reported.Workers = append(reported.Workers, SiteWorker{Host: long, Supervisor: long, Executors: [][2]int32{{task, task}}, Beat: []byte(long), Written: 1})
		reported.Errors["count"] = append(reported.Errors["count"], &storm.ErrorInfo{Error: long, Host: &long})
	}
	got := plan.Believe("us", reported)
	text, err := json.Marshal(got)
	if err != nil {
		t.Fatal(err)
	}
	if len(text) > 1200<<10 {
		t.Errorf("the statistics have %d bytes, want at most %d", len(text), 1200<<10)
	}
	if !got.Partial {
		t.Error("the truncated statistics are not marked as partial")
	}
	if len(got.Workers) != maxWorkers {
		t.Errorf("%d workers were kept, want %d", len(got.Workers), maxWorkers)
	}
	if len(got.Errors["count"]) != maxErrors {
		t.Errorf("%d errors were kept, want %d", len(got.Errors["count"]), maxErrors)
	}
	if got := plan.Believe("asia", reported); len(got.Workers)+len(got.Errors) != 0 {
		t.Errorf("a site without tasks has %d workers", len(got.Workers))
	}
}

func TestAHeartbeatIsSentOnce(t *testing.T) {
	t.Parallel()
	worker := func(beat string, written int64) SiteWorker { return SiteWorker{Beat: []byte(beat), Written: written} }
	have := Stats{Version: "1", Workers: []SiteWorker{worker("a", 5), worker("b", 6)}}
	now := Stats{Version: "2", Workers: []SiteWorker{worker("a", 5), worker("B", 7)}}
	answer := now.Answer(have.Question("id"))
	whole, ok := have.Complete(answer)
	if answer.Workers[0].Beat != nil {
		t.Errorf("the answer repeats the heartbeat %q", answer.Workers[0].Beat)
	}
	if !ok {
		t.Fatalf("the answer %v cannot be completed", answer)
	}
	if beats := string(whole.Workers[0].Beat) + string(whole.Workers[1].Beat); beats != "aB" {
		t.Errorf("the completed heartbeats are %q, want aB", beats)
	}
	if same := now.Answer(now.Question("id")); same.Workers != nil {
		t.Errorf("nothing has changed, and the answer is %v", same)
	}
	again := Stats{Version: "3", Workers: []SiteWorker{worker("c", 2)}} // from a cluster state that was lost
	if whole, ok := have.Complete(again.Answer(have.Question("id"))); ok {
		t.Errorf("made up: %v", whole)
	}
}
