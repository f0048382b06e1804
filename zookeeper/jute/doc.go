// SPDX-License-Identifier: Apache-2.0

// Package jute is the wire codec of the ZooKeeper client protocol: big-endian integers, length-prefixed strings and buffers,
// vectors, and the records that clients and servers exchange.
//
// The package is pure, and only converts between bytes and values. zookeeper/server reads the frames, and zookeeper/tree
// interprets them. Every length in the input is checked against the remaining bytes before memory is allocated.
//
// A Decoder reads values and remembers the first error, and the Append functions write them. The other main types are Op (request
// kinds), Code (ZooKeeper's error numbers), Stat, ACL, ID, Write (any request that changes a znode), ConnectRequest and
// ConnectResponse.
//
// It corresponds to org.apache.jute and the generated records of org.apache.zookeeper.proto and org.apache.zookeeper.data.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package jute
