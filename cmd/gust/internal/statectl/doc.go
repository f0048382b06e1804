// SPDX-License-Identifier: Apache-2.0

// Package statectl inspects and repairs keyed state for the "gust state" commands.
//
// A Client talks to the state server of one machine, and lists, verifies, restores and removes the states there. The printing functions
// also serve the commands that go through Nimbus, whose operations are in internal/state/inspect.
package statectl
