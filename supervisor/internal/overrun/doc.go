// SPDX-License-Identifier: Apache-2.0

// Package overrun decides which worker a supervisor stops when its container is about to run out of memory. With cgroup v2, Kubernetes
// would otherwise kill all processes of the container, including the primaries and replicas of keyed state. The package does no I/O.
package overrun
