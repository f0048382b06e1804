// SPDX-License-Identifier: Apache-2.0

// Package tap samples the tuples that a running component emits.
//
// A client sends a [Request] to Nimbus, which authorizes it and sends a signed [Order] to each supervisor that runs the component. The
// supervisor passes the [Query] to its workers through their directories ([Dir]). In a Go worker, a [Set] then takes the next
// tuples; TapHook.java does the same in a Java worker. Each tap closes by itself when it is full or its time is over, and nothing is stored,
// so a client or a daemon that fails leaves nothing open.
package tap
