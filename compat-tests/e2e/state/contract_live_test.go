// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the contract of keyed state on the Java client.

package state

import (
	"testing"

	"github.com/gust-stream/gust/stateapi/statetest"
)

func TestContract(t *testing.T) {
	d := startDriver(t)
	t.Run("in place", func(t *testing.T) { statetest.Run(t, newServed(t, d, false)) })
	t.Run("expiry", func(t *testing.T) { expiry(t, d) })
	t.Run("in place, the table late", func(t *testing.T) { statetest.Run(t, newBed(t, d, false)) })
	t.Run("through the server", func(t *testing.T) { statetest.Run(t, newServed(t, d, true)) })
}
