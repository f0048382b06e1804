// SPDX-License-Identifier: Apache-2.0

// Package ui is the REST API below /api/v1. It stands in the place of Storm's UIServer and has gust's own routes, which only read: stragglers,
// events and keyed states. Storm's routes and pages are not here yet.
//
// All that it tells comes from the cluster state; it keeps nothing, and does nothing while nobody asks. "gust ui" and "gust dev" run a [Server].
// docs/rest.md has the routes for users, DESIGN.md how to add one.
package ui
