// SPDX-License-Identifier: Apache-2.0

// This file tests which users a peer's entry may name.

package sites

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestEachPeerHasAUserOfItsOwn(t *testing.T) {
	for user, want := range map[string]string{
		"": "<nil>", "asia-jobs": "<nil>", "us-jobs": "already the user of site us", "root": "cannot be its user", "a/b": "cannot be its user", "..": "cannot be its user",
	} {
		_, err := ConfigFrom(config.Conf{config.GustSiteName: "eu", config.GustFederationPeers: []any{
			map[string]any{"name": "us", "certificate": "us.crt", "user": "us-jobs"},
			map[string]any{"name": "asia", "certificate": "asia.crt", "user": user},
		}})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", user, err, want)
		}
	}
}
