// SPDX-License-Identifier: Apache-2.0

// Package siteclient is the client side of multi-site topologies. It waits for a slide to complete, and prints a gateway's report.
package siteclient
