// SPDX-License-Identifier: Apache-2.0

// Package logviewer serves the logs and dumps of one machine over HTTP, and removes old ones.
//
// [ConfigFrom] reads the configuration, and [Server.Run] serves requests. The package corresponds to Storm's LogviewerServer and
// LogCleaner. It adds a few JSON routes for the web UI, which reaches them through package ui. It works only with local
// directories, and neither calls a daemon nor reads the cluster state.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package logviewer
