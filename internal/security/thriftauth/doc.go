// SPDX-License-Identifier: Apache-2.0

// Package thriftauth turns Storm's transport keys, JAAS files and key stores into the settings of Thrift servers and clients. It stands for
// Storm's transport plug-ins. [Serve] secures a port, and a [Client] secures the connections to one.
//
// Two settings decide how a port is secured: whether it uses TLS, and its transport class, which chooses the SASL mechanisms. Server
// and client derive both from a conf with the same function, so they agree whenever their confs do. The package finds out who a peer
// is, but not what it may do. Files are read again when they change, at the next connection.
package thriftauth
