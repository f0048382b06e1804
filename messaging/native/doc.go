// SPDX-License-Identifier: Apache-2.0

// Package native implements the protocol that two Go workers use instead of Storm's frames. A frame holds a batch of tuples,
// values keep their Go types, and the receiver grants credit for flow control. Package link opens the connections and negotiates
// the protocol. messaging/DESIGN.md describes the wire format.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package native
