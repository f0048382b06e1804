// SPDX-License-Identifier: Apache-2.0

// Package rungroup starts the parts of a process one after the other and stops them in the opposite order.
//
// A part is a function that works until its context ends. When the process is told to stop, or when any part ends by
// itself, every part is told to stop, the last one started first, and each is waited for before the next is told: what a
// part stands on is there until it has ended. cmd/gust uses it wherever several daemons share a process.
package rungroup
