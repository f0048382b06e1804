// SPDX-License-Identifier: Apache-2.0

// Package logviewer serves the logs and dumps of one machine over HTTP, and removes old ones.
//
// [ConfigFrom] reads a conf, [Server.Run] answers. It stands for Storm's LogviewerServer with its LogCleaner, and has a few routes in JSON
// for the web page, which reaches them through package ui. It only looks at folders: it calls no daemon and reads no cluster state.
package logviewer
