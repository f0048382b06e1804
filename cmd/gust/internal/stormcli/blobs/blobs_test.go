// SPDX-License-Identifier: Apache-2.0

package blobs

import (
	"strings"
	"testing"
)

func TestACL(t *testing.T) {
	t.Parallel()
	acl, err := ParseACL("u:alice:rwa, USER:bob:-w-,carol:ar,o::r,other::-,rw,")
	if got := strings.Join(FormatACL(acl), " "); err != nil || got != "u:alice:rwa u:bob:-w- u:carol:r-a o::r-- o::--- o::rw-" {
		t.Errorf("the entries are %q, %v", got, err)
	}
	for _, bad := range []string{"g:staff:r", "u:alice:rxw", "u:alice:", "u::r", "u:a:b:r", "alice"} {
		if _, err := ParseACL(bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}
