// SPDX-License-Identifier: Apache-2.0

// Package scheduling assigns executors to slots, and carries out kills, rebalances and other life-cycle events. The decisions come
// from the pure packages scheduler and lifecycle. This package gathers their inputs, and stores and distributes their results.
//
// An assignment is first written to the cluster state, then applied to the model, and then pushed to the supervisors. A crash before
// the write leaves the old assignment, and the next leader schedules again. A crash after it leaves a valid assignment that some
// supervisors have not received, so every new leader pushes all assignments. Supervisors also poll.
//
// An evicted topology gets an assignment without workers before any other assignment of the pass is written. A crash in between
// therefore never leaves two topologies on one slot or a supervisor beyond its resources, and the next leader places both again.
//
// A delayed event, such as the removal that follows a kill, exists only in memory. The topology's new status is stored before the
// event is queued, and a new leader recreates the event from that status.
package scheduling
