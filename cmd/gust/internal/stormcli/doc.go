// SPDX-License-Identifier: Apache-2.0

// Package stormcli holds the conventions of Apache Storm's "storm" script: how options are spelled, which conf directory a command
// reads, and how values are printed. Its subpackages do the work of single commands. The commands themselves are declared in cmd/gust.
package stormcli
