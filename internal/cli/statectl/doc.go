// SPDX-License-Identifier: Apache-2.0

// Package statectl inspects and repairs keyed state for the "gust state" commands.
//
// A Client talks to the state server of one machine, and lists, verifies, restores and removes the states there. Resolve and
// RemoveLost concern the whole site: they write requests into the cluster state and wait for Nimbus to act on them.
package statectl
