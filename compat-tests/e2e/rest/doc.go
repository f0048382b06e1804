// SPDX-License-Identifier: Apache-2.0

// Package rest asks every route of Storm's REST API of a "gust dev" with running Go workers: keys and types are those that Storm's UI
// answered (testdata/keys.txt), actions have their effect, and odd names give right links. It has only tests, and starts no JVM.
package rest
