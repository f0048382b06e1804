// SPDX-License-Identifier: Apache-2.0

// This file follows the advice of a refusal.

package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestAStreamOnAnotherDiskCanBeGivenUp(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, _, client := withNotes(t)
	eu.failOver(t)
	nimbustest.Until(t, "the advice", func() bool {
		return strings.Contains(fmt.Sprint(client.Create(t.Context(), "notes", notes())), "give the stream up with gust stream rm")
	})
	testbed.Must(t, client.Remove(t.Context(), "notes"), client.Create(t.Context(), "notes", notes()))
	publish(t, client, 2)
}
