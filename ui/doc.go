// SPDX-License-Identifier: Apache-2.0

// Package ui serves the REST API under /api/v1, with every route of Storm's UI and gust's additions. It corresponds to Storm's
// UIServer, StormApiResource and UIHelpers.
//
// Storm's routes use only Thrift calls, so they work with any Nimbus. gust's routes read the cluster state, or call gust's Nimbus
// or the logviewers. Package httpd decides who has access. "gust ui" and "gust dev" run a [Server]. docs/reference/rest.md
// documents the routes for users, and DESIGN.md explains how to add one.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package ui
