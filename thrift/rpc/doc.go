// SPDX-License-Identifier: Apache-2.0

// Package rpc carries Thrift calls the way Storm's daemons and clients do:
// frames with a four-byte length, each holding one TBinaryProtocol message.
// Over TLS Storm leaves out the frames; Config.Unframed does so too.
//
// Server runs a generated processor behind one TCP or TLS listener. It replaces Storm's SimpleTransportPlugin and
// Thrift's THsHaServer. It limits the size of frames in both directions and the number of concurrent calls. Unknown
// methods and failed handlers get the TApplicationException that Storm's server would send. No peer can crash the
// daemon, block other calls forever, or make it allocate memory for bytes that it has not sent.
//
// Client is one connection to such a server and implements thrift.TClient, so it fits every generated client
// constructor. It replaces the transport half of Storm's ThriftClient; finding the leader and retrying are left to
// the caller.
//
// Encode, Config.Encoded and Config.Assembled let a handler answer with cached bytes. Peer identifies the caller to a handler.
//
// Config.Mechanisms and ClientConfig.Login add Thrift's SASL exchange to the start of a connection, and Config.Guard can refuse each
// call. The package knows no Thrift service, user or permission. Its users supply the service as a thrift.TProcessor.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package rpc
