// SPDX-License-Identifier: Apache-2.0

// Package usage measures the CPU time and the resident memory of workers and their child processes. It reads /proc, so it needs neither
// cgroups nor any help from the worker.
package usage
