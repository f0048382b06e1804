// SPDX-License-Identifier: Apache-2.0

// Package kubetest runs the Helm chart on the three kubelets of scripts/kubernetes, with topologies that report their progress. The tests
// of the chart and the benchmarks share it.
package kubetest
