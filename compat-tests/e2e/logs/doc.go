// SPDX-License-Identifier: Apache-2.0

// Package logs has a Java worker and a Go worker write dumps and restart on the REST API's word, and fetches what they wrote through the UI and
// the logviewer of "gust supervisor --logviewer". It has only tests.
package logs
