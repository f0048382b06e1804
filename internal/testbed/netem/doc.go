// SPDX-License-Identifier: Apache-2.0

// Package netem joins two network namespaces by an emulated link, with a delay, a loss rate, a rate limit and outages for each direction.
// Real processes and the kernel's TCP run over it. Packets pass between two TUN devices through this process, so the kernel needs no
// netem. It must run as root.
//
// The seed determines the ordinal numbers of the lost packets, but their contents differ from run to run. Tests and benchmarks use it.
package netem
