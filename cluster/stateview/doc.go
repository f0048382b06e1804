// SPDX-License-Identifier: Apache-2.0

// Package stateview puts together, for people, what the cluster state has of keyed states: what supervisors report, and what Nimbus says of
// copies. It only reads. "gust state ls" and the REST API show it; Storm has nothing like it.
package stateview
