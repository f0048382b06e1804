// SPDX-License-Identifier: Apache-2.0

// Package throughput measures the rate of one stream of one component for "storm monitor".
package throughput
