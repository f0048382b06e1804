// SPDX-License-Identifier: Apache-2.0

//go:build live

// The loss of a machine at each step of an update and of a rollback. Each case waits for the failure detector.

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestAMachineIsLostAtEachStep accepts either version afterwards, but it must be the only one, active, and on the other machine.
func TestAMachineIsLostAtEachStep(t *testing.T) {
	t.Parallel()
	for _, kind := range []update.Kind{update.Updated, update.Restored} {
		for _, step := range []update.Status{update.Preparing, update.Draining, update.Stopping, update.Starting} {
			t.Run(string(kind)+" "+string(step), func(t *testing.T) {
				t.Parallel()
				u := startUpdated(t)
				if kind == update.Restored {
					u.begin(nil)
					u.await(update.Running)
				}
				if u.holdAt(step); kind == update.Updated {
					u.begin(nil)
				} else if _, err := u.rollback(update.Rollback{}); err != nil {
					t.Fatal(err)
				}
				nimbustest.Until(t, "the step has been reached", func() bool { // A pause of the test may let a step of one second pass.
					versions := u.history().Versions
					return versions[len(versions)-1].Status == step || versions[len(versions)-1].Status.Settled()
				})
				u.supervisors[1].Stop()
				var id string
				nimbustest.Until(t, "one version runs on the other machine", func() bool {
					h := u.history()
					for _, x := range h.Versions {
						if x.Number == h.Current {
							id = x.ID
						}
					}
					return h.Versions[len(h.Versions)-1].Status.Settled() && len(u.supervisors[0].Pushed()) == 1 && u.supervisors[0].Executors(id) == len(u.slots(id))
				})
				if base := u.expectOnly(id); base.Status != storm.TopologyStatus_ACTIVE {
					t.Errorf("%s is %v", id, base.Status)
				}
			})
		}
	}
}
