// SPDX-License-Identifier: Apache-2.0

// Package moved ends a connection whose peer has moved to another address under the same name, as a pod or a machine with DHCP does.
//
// Nothing answers at the former address, so TCP would go on retransmitting for a quarter of an hour. A protocol with heartbeats needs no
// such help. Storm's protocol between workers has none, and a timeout would also end the connection to a worker that is merely paused.
package moved
