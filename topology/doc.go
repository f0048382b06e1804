// SPDX-License-Identifier: Apache-2.0

// Package topology computes what follows from a StormTopology and its configuration: whether it is valid, which system components
// it gets, its task ids and executors, and the resources of its workers. All functions are pure.
//
//   - [CheckName], [System], [CheckSize], [CheckHeap] and [CheckRebalance] decide whether a submit or rebalance is acceptable.
//     Their errors are *storm.InvalidTopologyException with Storm's messages.
//   - [Normalize] stores each component's number of tasks in the topology, and [NormalizeConf] builds the configuration with
//     which the topology is stored.
//   - [System] adds the acker, the event logger, metrics consumers and the system bolt.
//   - [TasksOf] and [Executors] map tasks to components and executors. Workers compute task ids independently, so the results
//     must match Storm's exactly.
//   - [RequestsOf] and [WorkerResources] compute memory and CPU, which determine a worker's heap size.
//
// The package does not build topologies and knows nothing of running ones. It corresponds to Storm's StormCommon,
// NormalizedResourceRequest, and parts of Thrift, ServerUtils and Nimbus. compat-tests/parity/topology compares its results with those
// classes. Nimbus and the Go worker call it.
//
// Arguments are never modified. A function that returns a topology returns a copy, which shares the serialized objects and all
// unchanged parts with the original.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package topology
