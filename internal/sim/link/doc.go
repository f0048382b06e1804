// SPDX-License-Identifier: Apache-2.0

// Package link joins two network namespaces by a line with delay, loss, a rate and cuts, each way apart. Real processes and the kernel's own TCP
// run over it, also where the kernel has no netem: packets pass between two TUN devices through this process. It needs root.
//
// The seed decides which packets are lost, by their number; what the kernel puts into them differs from run to run. Tests and the bench use it.
package link
