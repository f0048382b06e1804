// SPDX-License-Identifier: Apache-2.0

// Package sasl defines the two sides of a SASL exchange (RFC 4422). Thrift, ZooKeeper and the workers' messaging each carry the
// messages in their own frames. No mechanism adds a security layer, so the exchange authenticates a connection but does not encrypt it.
package sasl
