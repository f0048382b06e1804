// SPDX-License-Identifier: Apache-2.0

// Package wire encodes the protocol between the state server and its clients: frames, requests, answers and
// error codes. It opens no sockets and holds no state. stateapi/server and stateapi/client are the two ends in
// Go. The Java and Python clients implement the protocol from its specification in ../DESIGN.md.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package wire
