// SPDX-License-Identifier: Apache-2.0

// Package demoview shows the running topology of "gust demo": its workers and tasks, and the most frequent words with their rates.
package demoview
