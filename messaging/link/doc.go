// SPDX-License-Identifier: Apache-2.0

// Package link carries tuples between workers, with a [Server] for a worker's port and a [Client] for each other worker. They
// correspond to Server, Client and Context in org.apache.storm.messaging.netty, and to the messages of Storm's
// BackPressureTracker. With a Java worker, a connection uses Storm's frames and Kryo. Between two Go workers it switches to the
// protocol of package native; see messaging/DESIGN.md.
//
// A client sends only tuples, and a server sends only flow control and load. Neither Send nor Deliver blocks on the other worker.
// A caller that can safely wait checks Blocked first, so back-pressure cannot cause a deadlock.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package link
