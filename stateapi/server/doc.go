// SPDX-License-Identifier: Apache-2.0

// Package server serves keyed state to clients over a Unix socket. It authenticates them, decides which states
// they may open, and limits their number, their frames and their time. Storage belongs to stateapi/shard, and
// the message format to stateapi/wire.
//
// A [Machine] combines the server with the store and its replication. [Machine.Run] describes how a new process
// takes over from an old one. The supervisor runs a Machine, and so does "gust state serve". It plays the part
// of the Redis server for Storm's RedisKeyValueState.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package server
