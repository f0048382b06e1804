// SPDX-License-Identifier: Apache-2.0

// Package engine runs the tasks that one worker has of a dataflow. It moves batches, tags and barriers between tasks, takes checkpoints, and
// agrees with the other workers on a rollback, all without a coordinator. dataflow/DESIGN.md describes the protocols.
package engine
