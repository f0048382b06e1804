// SPDX-License-Identifier: Apache-2.0

// Package leader finds the leading Nimbus among the configured seeds and connects to it, as every client of Storm does.
//
// It is the counterpart of Storm's NimbusClient: it asks the seeds in order, reuses the connection when the seed itself
// leads, and otherwise connects to the address that the seed named. Unlike Storm's client, it does not wait for a silent
// seed before it asks the next one. Pooling and retries are left to the caller.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package leader
