// SPDX-License-Identifier: Apache-2.0

// Package leader finds the leading Nimbus among the configured seeds and connects to it, as every client of Storm does.
//
// It is the counterpart of Storm's NimbusClient: it asks the seeds in order, reuses the connection when the seed itself
// leads, and otherwise connects to the address that the seed named. Pooling and retries are left to the caller. The
// command line and the supervisor use it.
package leader
