// SPDX-License-Identifier: Apache-2.0

// This file recognizes the messages that arrive without a code. Releases up to 0.4.0 compare the same phrases, so a message that has one
// of them must keep it.

package errcode

import (
	"regexp"
	"strings"
)

// phrase is the part of a message that shows its cause.
type phrase struct {
	text string
	code Code
}

// find returns the code of the first phrase that a message contains, or else Other.
func find(message string, phrases []phrase) Code {
	for _, p := range phrases {
		if strings.Contains(message, p.text) {
			return p.code
		}
	}
	return Other
}

// ofRefusal returns the cause of a refusal by a gateway of a release up to 0.4.0.
func ofRefusal(message string) Code {
	return find(message, []phrase{
		{"the site has no leading Nimbus at the moment", NoLeader},
		{"is already fetching another topology", Busy},
		{"the state was written with another encoder", OtherEncoder},
		{"the gateway has no replica of the state", NoReplica},
		{"the transfer cannot be resumed", CannotResume},
		{"a state of 0 shards", TooOld},
		{" is not a peer of site ", NotAPeer},
	})
}

var endsWithExitCode = regexp.MustCompile(`exited with code \d+$`)

// OfDeath returns the code that has arrived with the reason for a worker's death. A supervisor of a release up to 0.4.0 sends none, so
// the text then decides.
func OfDeath(code Code, why string) Code {
	switch {
	case code != "":
		return code
	case strings.HasPrefix(why, "it ran out of memory: "):
		return OutOfMemory
	case strings.HasPrefix(why, "it could not be launched"):
		return NotLaunched
	case strings.HasSuffix(why, "exited with code 75"):
		return PlannedExit
	case endsWithExitCode.MatchString(why):
		return UnexplainedExit
	case strings.Contains(why, ": "):
		return ExplainedExit
	}
	return Other
}

// OfStatus returns the code that a scheduler has given with its status. A plug-in, such as Storm's resource-aware scheduler, gives none,
// so the text then decides.
func OfStatus(code Code, status string) Code {
	if code != "" {
		return code
	}
	return find(status, []phrase{
		{"the topology's release of Storm", NoReleaseSlot},
		{"Java and a Storm home", NoJavaSlot},
		{"Not enough resources", NoResources},
		{"Failed to make enough resources", NoResources},
		{"no free slot", NoSlot},
	})
}

// These begin a scheduler's status. Storm's clients match them, and its calls have no field for a code.
const (
	// FullyScheduled says that all executors have slots.
	FullyScheduled = "Fully Scheduled"
	// PlacedByStrategy precedes that if a strategy of the resource-aware scheduler has placed them.
	PlacedByStrategy = "Running - "
)

// IsPlacedByStrategy reports whether a status begins with PlacedByStrategy.
func IsPlacedByStrategy(status string) bool { return strings.HasPrefix(status, PlacedByStrategy) }

// IsFullyScheduled reports whether a status says that all executors have slots.
func IsFullyScheduled(status string) bool {
	return strings.HasPrefix(strings.TrimPrefix(status, PlacedByStrategy), FullyScheduled)
}

// Sign is a phrase in a message that can never have a code.
type Sign string

// Only an older release refuses a request in these words, because it lacks what the request needs.
const (
	// LacksStreamKind and LacksSiteRequest come from a gateway, to another site and to its own standbys.
	LacksStreamKind  Sign = "does not support streams of kind"
	LacksSiteRequest Sign = "unknown request"
	// LacksStateOperation comes from Nimbus, and so do the next three, for the fields of relay's requests.
	LacksStateOperation Sign = "does not know the operation"
	LacksFieldSite      Sign = `unknown field "site"`
	LacksFieldFrom      Sign = `unknown field "from"`
	LacksFieldLonger    Sign = `unknown field "longer"`
	// LacksDataflows is how Nimbus refuses the submit of a dataflow.
	LacksDataflows Sign = `gust.topology.worker.engine is "dataflow", but it must be`
	// LacksRescaling is in the output of a dataflow's program.
	LacksRescaling Sign = "not defined: -rescale-stage"
)

// Storm's calls and the errors of components have no field for a code.
const (
	// NotTheLeader and StillRebalancing are refusals of Storm's calls.
	NotTheLeader     Sign = "Nimbus is not the leader"
	StillRebalancing Sign = "No transition for event: REBALANCE, status: REBALANCING"
	// NoRoomForState is in the error of a component whose call a state server has refused for lack of room.
	NoRoomForState Sign = "no room for state"
)

// In reports whether a message has the sign.
func (s Sign) In(message string) bool { return strings.Contains(message, string(s)) }

// InError is In for the text of an error, which may be nil.
func (s Sign) InError(err error) bool { return err != nil && s.In(err.Error()) }

var notAlive = regexp.MustCompile(`^(\S+) is not alive$`)

// MissingTopology returns the name in the message with which Storm's calls say that a topology is missing.
func MissingTopology(message string) (name string, ok bool) {
	found := notAlive.FindStringSubmatch(message)
	if found == nil {
		return "", false
	}
	return found[1], true
}

// WorkerLine begins the line about a worker's restarts that Nimbus puts before the error of a component.
const WorkerLine = "The worker on "

// WithoutWorkerLine returns what the component itself has reported.
func WithoutWorkerLine(message string) string {
	if strings.HasPrefix(message, WorkerLine) {
		_, message, _ = strings.Cut(message, "\n")
	}
	return message
}
