// SPDX-License-Identifier: Apache-2.0

// Package kubernetes tests the Helm chart. "make ci" lints and renders it. The area "kubernetes" of "make test-all" runs it, and a chart
// for Storm that knows nothing of gust, with the real image on the three kubelets of scripts/kubernetes.
//
// It holds tests only.
package kubernetes
