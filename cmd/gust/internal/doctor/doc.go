// SPDX-License-Identifier: Apache-2.0

// Package doctor tells whether gust can run a configuration, a machine and the topologies of a running cluster. It only
// reads: it creates no file, opens no ZooKeeper session, accepts no connection, and makes only Nimbus calls that begin
// with "get".
package doctor
