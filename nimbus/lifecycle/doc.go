// SPDX-License-Identifier: Apache-2.0

// Package lifecycle is the state machine of a topology. It is pure: [Next] takes
// a topology's StormBase and an event, and returns a list of actions. Nimbus
// carries them out, runs the timers and validates the options of a rebalance.
// The package corresponds to the transition table in Storm's Nimbus,
// TopologyActions and TopologyStateTransition.
//
// In this table of transitions, an empty cell is a [*NoTransitionError]:
//
//	              ACTIVE      INACTIVE    REBALANCING       KILLED
//	ACTIVATE      nothing     ACTIVE
//	INACTIVATE    INACTIVE    nothing
//	REBALANCE     REBALANCING, then DO_REBALANCE after the wait
//	DO_REBALANCE                          former status
//	FINISH_REBALANCE                      former status, if DO_REBALANCE has kept the status
//	KILL          KILLED, then REMOVE after the wait, in every status
//	REMOVE                                                  gone
//	GAIN_LEADERSHIP                       DO_REBALANCE, REMOVE after the whole wait again
//
// The order of the actions makes a crash between any two of them safe. The base
// is written before a timer is set, and GAIN_LEADERSHIP sets a lost timer again.
// A rebalance keeps its status until it is done, so it is repeated after a crash.
// Storm sets the timer first and writes afterwards.
//
// A base passes through [Stored] on its way to the cluster state and through [Loaded]
// on its way back, so that a rebalance without a wait deactivates no spout.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package lifecycle
