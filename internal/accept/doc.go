// SPDX-License-Identifier: Apache-2.0

// Package accept serves a listener so that idle strangers cannot keep out those who belong there. It reads and writes nothing itself; the
// listeners of the gateway and of keyed states' keepers use it.
package accept
