// SPDX-License-Identifier: Apache-2.0

package stormcmd

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestOnlyAnIncompleteScheduleIsReported(t *testing.T) {
	for status, want := range map[string]string{
		"Fully Scheduled": "",
		"Running - Fully Scheduled by DefaultResourceAwareStrategy": "",
		"Not enough resources to schedule":                          "words: Not enough resources to schedule\n",
	} {
		var out strings.Builder
		SayUnscheduled(&out, &storm.TopologySummary{Name: "words", SchedStatus: &status})
		if out.String() != want {
			t.Errorf("for %q it wrote %q", status, out.String())
		}
	}
}
