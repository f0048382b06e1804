// SPDX-License-Identifier: Apache-2.0

// This file is CI's test of Storm's Kafka spout on Storm 2.8 with Java 17.

package kafka

import (
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestCountsAreExactAfterAnUpdateOnStorm2(t *testing.T) {
	testbed.UseStorm2(t)
	w := startWordsOn(t, testbed.Gust(t), []string{"one"})
	stop := w.feed()
	w.step("submit", func() { w.submit("topology.workers=1", earliest) })
	w.step("update", func() { w.submit("topology.workers=1", latest) })
	testbed.Must(t, stop())
	w.expectExact()
}
