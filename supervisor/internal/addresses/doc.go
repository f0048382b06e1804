// SPDX-License-Identifier: Apache-2.0

// Package addresses lets Java workers follow a supervisor or a gateway whose address changes.
//
// Storm's worker keeps one connection for each node and port, and resolves the node's host name only when it creates that connection. It
// would therefore dial a former address for ever. Three steps prevent that:
//
//  1. A supervisor that is not where it first was, or that runs in a container, notes its address in its registration ([Own]).
//  2. Nimbus copies these addresses into the assignments.
//  3. When a Java worker asks its supervisor for the assignment, each such node gets its resolved address as its host, and an id that
//     contains the address ([Peers]). The worker takes it for another node, and so replaces the connection.
//
// A node also gets such an id once the name service has given another answer for its name, as after the correction of a stale entry.
//
// Workers that check the names in each other's certificates get the new id with the name as its host. They resolve the name again, and
// their JVMs do not cache the answers.
//
// Go workers read the assignment from the cluster state. They resolve a name for each attempt, and use internal/netio/moved.
package addresses
