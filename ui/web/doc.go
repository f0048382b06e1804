// SPDX-License-Identifier: Apache-2.0

// Package web serves the web UI, which replaces the HTML pages of Storm's UI. It knows nothing of the cluster: the page calls the
// REST API of package ui, which also mounts this handler. "make ui" builds the sources in src into dist, which is committed and
// embedded, so that building gust does not need Node. DESIGN.md describes the structure of the page.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package web
