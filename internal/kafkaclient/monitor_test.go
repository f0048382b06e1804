// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file tests which offsets a consumer commits again although they have not changed.

import (
	"fmt"
	"testing"
)

func TestARenewalLeavesAResetAlone(t *testing.T) {
	t.Parallel()
	unchanged := Partition{Topic: "unchanged"}
	reset := Partition{Topic: "reset"}
	sent := map[Partition]Position{unchanged: {Next: 9}, reset: {Next: 9}, {Topic: "expired"}: {Next: 9}}
	forgetUnlessReset(sent, map[Partition]Position{unchanged: {Next: 9}, reset: {Next: 2}})
	want := fmt.Sprint(map[Partition]Position{reset: {Next: 9}})
	if got := fmt.Sprint(sent); got != want {
		t.Errorf("%s are not renewed, want %s", got, want)
	}
}
