// SPDX-License-Identifier: Apache-2.0

// Package server is the embedded ZooKeeper server. It supports the Java client 3.9, Curator 5.9 and go-zookeeper/zk, and needs
// tens of megabytes of memory. It accepts connections, maintains and expires sessions, and makes each change durable before it
// responds.
//
// It is a single server, not an ensemble, and has no reconfig or observers. zookeeper/tree holds the state and
// zookeeper/jute is the wire codec. This package adds the sockets, clocks, goroutines and files that those two must not use.
//
// The main types are Config and Server (New, Listen, Run). A Server runs within "gust dev", or alone as "gust zookeeper". It
// corresponds to org.apache.zookeeper.server.ZooKeeperServerMain. DESIGN.md in the parent directory describes the goroutines and
// the files.
//
// The log is built on internal/disk/wal. It reserves disk space before the tree changes, and its recovery stops at damage that
// stateapi/journal would skip. Each frame has its own checksum, so a backup copy can grow with its log and repair it frame by frame.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package server
