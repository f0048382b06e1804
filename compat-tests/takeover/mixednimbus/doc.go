// SPDX-License-Identifier: Apache-2.0

// Package mixednimbus tests a site in which Apache Storm's Nimbus and gust's share one election and replicate each other's blobs.
package mixednimbus
