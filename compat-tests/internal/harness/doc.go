// SPDX-License-Identifier: Apache-2.0

// Package harness talks to a cluster with Storm's own Java client. [Client] is a JVM that answers questions through Storm's
// NimbusClient, and [Submit] does what the command "storm jar" does. Package site starts the clusters.
package harness
