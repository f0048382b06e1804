// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/thrift/monitor"
)

func TestTheStuckConnectionsOfAWakingMachineAreNoSymptoms(t *testing.T) {
	t.Parallel()
	reports := withoutWaking(map[string]monitor.Symptoms{
		"woken": {Contacts: []monitor.Contact{{Supervisor: "a"}}, Workers: []monitor.WorkerLink{{Supervisor: "a"}}},
		"a":     {Workers: []monitor.WorkerLink{{Supervisor: "woken"}, {Supervisor: "b"}}},
	}, func(node string) bool { return node == "woken" })
	want := map[string]monitor.Symptoms{"woken": {}, "a": {Workers: []monitor.WorkerLink{{Supervisor: "b"}}}}
	if diff := cmp.Diff(want, reports); diff != "" {
		t.Errorf("reports (-want +have):\n%s", diff)
	}
}
