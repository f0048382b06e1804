// SPDX-License-Identifier: Apache-2.0

// Package health maintains the view of the cluster behind "gust top" and the web UI: the current rates, their history and the
// problems. The pure packages rates and problems compute them, and this package gathers their inputs. It changes nothing in the
// cluster, except that it records critical problems as events. The history is kept only in memory.
package health
