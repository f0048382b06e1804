// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// BenchmarkTakeOver moves the leadership of 300 topologies back and forth between two Nimbuses.
func BenchmarkTakeOver(b *testing.B) {
	leader := nimbustest.Start(b, nimbustest.Options{Quiet: true, Tune: patient})
	c := leader.Client(b)
	for i := range 300 {
		nimbustest.Submit(b, c, fmt.Sprint("wc", i), nil, nimbustest.WordCount(1, 1, 1))
	}
	standby := leader.AddNimbus(b, nimbustest.Options{Quiet: true, Tune: patient})
	nimbustest.Until(b, "the standby has all blobs", func() bool { return leader.BlobMetrics().Complete && standby.BlobMetrics().Complete })
	for b.Loop() {
		candidates, err := leader.State.Candidates(b.Context())
		if err == nil {
			err = leader.State.Evict(b.Context(), candidates[0])
		}
		if err != nil {
			b.Fatal(err)
		}
		nimbustest.Until(b, "the two have changed places", func() bool { return standby.Ready() && leader.BlobMetrics().Complete && !leader.Ready() })
		leader, standby = standby, leader
	}
}
