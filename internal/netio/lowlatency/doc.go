// SPDX-License-Identifier: Apache-2.0

// Package lowlatency has a socket and a timer whose use wakes no other thread.
//
// The first system call that an idle process tells Go's scheduler of wakes its monitor thread, and a goroutine or timer that becomes ready wakes a
// worker thread. Where single small messages find a process asleep, those wake-ups take longer than the message. The calls here never block, so the
// scheduler need not know of them. Under load they gain nothing.
package lowlatency
