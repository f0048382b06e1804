// SPDX-License-Identifier: Apache-2.0

// Package staterepair carries out an operator's decisions about keyed states: which history to keep, and which states to give up. It writes
// reports into the cluster state, and waits until Nimbus has acted on them. Nimbus calls it for its clients, and "gust state" calls it
// itself if it has the daemons' access to ZooKeeper. Storm has no counterpart.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package staterepair
