// SPDX-License-Identifier: Apache-2.0

// Package ui is the REST API below /api/v1: every route of Storm's UI, and gust's own. It stands for UIServer, StormApiResource and UIHelpers.
//
// Storm's routes are made of Thrift calls, so they work with any Nimbus; gust's own read the cluster state, or ask gust's Nimbus or the
// logviewers. Who may ask is decided by package httpd. "gust ui" and "gust dev" run a [Server].
// docs/reference/rest.md has the routes for users, DESIGN.md how to add one.
package ui
