// SPDX-License-Identifier: Apache-2.0

package multisite

import "testing"

func TestAPeerThatWithholdsWhomItSeesIsNoWitness(t *testing.T) {
	t.Parallel()
	for withheld, want := range map[bool]string{false: "us", true: ""} {
		if got := witnessOf("asia", map[string]Seen{"us": {SeesWithheld: withheld}}, []string{"us"}); got != want {
			t.Errorf("withheld %t: the witness is %q, want %q", withheld, got, want)
		}
	}
}
