// SPDX-License-Identifier: Apache-2.0

// Package web serves the web page, which stands for the HTML pages of Storm's UI. It knows nothing of the cluster: the page asks the REST API of
// package ui, which also mounts it. The sources are in src; "make ui" builds them into dist, which is committed and embedded, so that building gust
// needs no Node. DESIGN.md tells how the page is made.
package web
