// SPDX-License-Identifier: Apache-2.0

// Package fdlimit shares out how many files the operating system lets this process have open: connections, transfers and
// everything else count against one number, and whoever takes the last one must not be an unauthenticated client.
//
// A part of the process with something to bound (a listener, a table of transfers) gets a Share: some files that are its own,
// and more from a pool while that lasts. What no Share gives out is left for the process itself, so that stores, logs and calls
// to others find a free descriptor whatever peers do. The package stands for no Storm class.
package fdlimit
