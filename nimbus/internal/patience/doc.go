// SPDX-License-Identifier: Apache-2.0

// Package patience decides which components would lose results with their worker. Package failure gives a worker with such a component
// Storm's time if its machine is silent, and replaces any other after the detection timeout.
//
// For Java, the analysis of package discovery decides. The leader runs it in a JVM, in the background and for one topology at a time, and
// again when a rebalance has changed what is kept. It runs none of a topology's code. Until there is an answer, Java components get
// Storm's time. A cluster with one supervisor can replace no worker, so its topologies are analysed only when a client asks.
//
// Nothing is stored. A new leader analyses all topologies again, and begins with those about which the failure detector asks.
package patience
