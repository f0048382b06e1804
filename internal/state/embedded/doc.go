// SPDX-License-Identifier: Apache-2.0

// Package embedded runs a server of keyed state inside the calling process, for topologies and dataflows that run without a cluster.
package embedded
