// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file changes the number of key groups of a job.

package dataflow

import (
	"strings"
	"testing"
)

func (j *job) rescale(variant string) (string, error) {
	return j.Rescale(j.name, map[string]string{dirSetting: j.dir, variantSetting: variant})
}

func TestRescale(t *testing.T) {
	j := submit(t, threeMachines(t, false), "sums", "with-extra")
	j.awaitLabel("extra", true)
	for _, next := range []struct{ variant, want string }{{"more-groups", "from 4 tasks among 5"}, {"with-extra", "from 5 tasks among 4"}} {
		j.KillGently(j.name)
		expectRefusal(t, j.submit(next.variant), "gust state rescale sums --program")
		if next.variant == "with-extra" {
			_, err := j.rescale("retyped-extra")
			expectRefusal(t, err, "the state has the type")
		}
		if out, err := j.rescale(next.variant); err != nil || !strings.Contains(out, next.want) {
			t.Fatalf("%v: %s", err, out)
		}
		j.Must(j.submit(next.variant))
		j.progress()
	}
	j.expectExact()
}
