// SPDX-License-Identifier: Apache-2.0

// Package dataflow tests dataflows with real processes on several supervisors. Each test injects faults into a job with a replayable
// source and a transactional file sink, and compares the output with that of a plain loop. Package rig has the cluster and the faults.
package dataflow
