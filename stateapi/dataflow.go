// SPDX-License-Identifier: Apache-2.0

// This file defines what the daemons know about the states of dataflows.

package stateapi

const (
	// DataflowEncoder is the Definition.Encoder of the state of a dataflow's task.
	DataflowEncoder = "dataflow"
	// LabelKey is a key that such a state has from its first committed checkpoint on. Its value describes the type of the state.
	// Supervisors report it, so that Nimbus can refuse a build that could not read the state.
	LabelKey = "\x00\xfflabel"
	// MaxLabel limits the length of that value, in bytes.
	MaxLabel = 200
	// LabelCut follows the part of a longer description that fits.
	LabelCut = "... (hash "
)
