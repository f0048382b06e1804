// SPDX-License-Identifier: Apache-2.0

// This file defines the codes, and attaches them to errors.

package errcode

import (
	"cmp"
	"errors"
)

// Code is a cause. Codes are sent over the network, so they must not change. A receiver treats an unknown one like Other. The empty code
// means that the sender has given none.
type Code string

// Other is every cause that has no code of its own.
const Other Code = "other"

// These are the refusals of gateways.
const (
	// NoReplica means that the gateway has no remote replica of a state.
	NoReplica Code = "no_replica"
	// CannotResume means that a transfer of a state must start again.
	CannotResume Code = "cannot_resume"
	// OtherEncoder means that the remote replica was written with another encoder.
	OtherEncoder Code = "other_encoder"
	// NoLeader means that the gateway's site has no leading Nimbus at the moment.
	NoLeader Code = "no_leader"
	// Busy means that the caller's previous transfer of a topology has not ended yet.
	Busy Code = "busy"
	// NotAPeer means that the end of a relay path does not know the caller.
	NotAPeer Code = "not_a_peer"
	// TooOld means that the gateway's release can neither restore a state nor resume a transfer.
	TooOld Code = "too_old"
)

// These are the causes of a worker's death.
const (
	// OutOfMemory means that it was killed for the memory that it used.
	OutOfMemory Code = "out_of_memory"
	// NotLaunched means that no process was started.
	NotLaunched Code = "not_launched"
	// PortTaken means that another program has its port.
	PortTaken Code = "port_taken"
	// PlannedExit means that it has exited in order to be restarted.
	PlannedExit Code = "planned_exit"
	// UnexplainedExit means that only its exit code is known.
	UnexplainedExit Code = "unexplained_exit"
	// ExplainedExit means that the message quotes the cause from its logs.
	ExplainedExit Code = "explained_exit"
)

// These say why a scheduler has given a topology fewer slots than it needs.
const (
	// NoSlot means that no slot is free.
	NoSlot Code = "no_slot"
	// NoRebalance means that slots are free, but only a rebalance moves the topology's large keyed states there.
	NoRebalance Code = "no_rebalance"
	// NoJavaSlot means that only supervisors without Java or a Storm home have free slots.
	NoJavaSlot Code = "no_java_slot"
	// NoReleaseSlot means that some supervisors lack the topology's release of Storm.
	NoReleaseSlot Code = "no_release_slot"
	// NoResources means that the resource-aware scheduler cannot meet the topology's requests.
	NoResources Code = "no_resources"
)

type codedError struct {
	error
	code Code
}

func (e *codedError) Unwrap() error { return e.error }

// New returns an error with a code.
func New(code Code, text string) error { return With(code, errors.New(text)) }

// With attaches a code to an error, which must not be nil, without changing its text.
func With(code Code, err error) error { return &codedError{err, code} }

// Of returns the first code in the chain of an error, or else Other. A sender puts it beside the error's text.
func Of(err error) Code {
	if coded, ok := errors.AsType[*codedError](err); ok {
		return coded.code
	}
	return Other
}

// Received attaches the code that has arrived with a gateway's refusal. An older release sends none, so the text then decides.
func Received(code Code, refusal error) error {
	return With(cmp.Or(code, ofRefusal(refusal.Error())), refusal)
}
