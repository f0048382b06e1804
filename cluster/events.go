// SPDX-License-Identifier: Apache-2.0

// This file holds the event log, which records what a site detected or decided. Storm has no counterpart.

package cluster

import (
	"context"
	"encoding/json"
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
)

// eventsNode holds the newest events of the site. The leading Nimbus alone writes it.
const eventsNode = "/gust-events"

// stragglersNode has an event for each current straggler. It is an ephemeral znode of the Nimbus that detects them.
const stragglersNode = "/gust-stragglers"

// eventsVersion is the version of both znodes' format. A new kind of event or a new field does not change it, because readers ignore what
// they do not know.
const eventsVersion = 1

// MaxEvents is how many events are kept.
const MaxEvents = 1000

// maxEventBytes limits the size of the znode. The oldest events are dropped to meet it.
const maxEventBytes = 256 << 10

// Event is something that the site detected or decided. Fields that do not apply are empty.
type Event struct {
	// Number counts all events of the site. A gap means that events were dropped.
	Number uint64 `json:"number"`
	// Time is in milliseconds since 1970.
	Time int64     `json:"time"`
	Kind EventKind `json:"kind"`
	// Topology is a topology's id.
	Topology string `json:"topology,omitempty"`
	// Supervisor is a supervisor's id, Host the name of its machine.
	Supervisor string `json:"supervisor,omitempty"`
	Host       string `json:"host,omitempty"`
	// Moves lists the source and target slots. A long list is truncated, but Executors counts all moved executors.
	Moves     []Move     `json:"moves,omitempty"`
	Executors int        `json:"executors,omitempty"`
	Straggler *Straggler `json:"straggler,omitempty"`
	// Why is the reason, a part of a sentence.
	Why string `json:"why,omitempty"`
}

// Straggler is an executor that is persistently slower than the others of its component.
type Straggler struct {
	Component string `json:"component"`
	FirstTask int32  `json:"first_task"`
	LastTask  int32  `json:"last_task"`
	Port      int64  `json:"port"`
	// Cause is "slow machine", "heavy tuples" or "more tuples"; a migration helps only with the first.
	Cause string `json:"cause"`
	// Slower is its time per tuple, and More its number of tuples, each relative to the component's other executors. Busy is the fraction
	// of its time in which it works.
	Slower float64 `json:"slower"`
	More   float64 `json:"more"`
	Busy   float64 `json:"busy"`
}

// Move counts the executors that went from one slot to another.
type Move struct {
	From      Place `json:"from"`
	To        Place `json:"to"`
	Executors int   `json:"executors"`
}

// Place is a slot with the name of its host.
type Place struct {
	Supervisor string `json:"supervisor"`
	Host       string `json:"host"`
	Port       int64  `json:"port"`
}

type eventLog struct {
	Version int     `json:"version"`
	Events  []Event `json:"events"`
}

// AddEvents numbers events and appends them to the site's log. It drops the oldest events if the log grows too large.
func (s *State) AddEvents(ctx context.Context, added []Event) error {
	events, err := s.Events(ctx)
	if err != nil {
		return err
	}
	number := uint64(0)
	if len(events) > 0 {
		number = events[len(events)-1].Number
	}
	for _, event := range added {
		number++
		event.Number = number
		events = append(events, event)
	}
	data, err := encodeEvents(events)
	if err != nil {
		return fmt.Errorf("write %s: %w", eventsNode, err)
	}
	return s.set(ctx, eventsNode, data)
}

// encodeEvents encodes events, without the oldest ones if there are too many.
func encodeEvents(events []Event) ([]byte, error) {
	for events = events[max(0, len(events)-MaxEvents):]; ; events = events[len(events)/2:] {
		text, err := json.Marshal(eventLog{eventsVersion, events})
		if err != nil {
			return nil, err
		}
		data, err := Pack(text)
		if err != nil || len(data) <= maxEventBytes || len(events) <= 1 {
			return data, err
		}
	}
}

// SetStragglers stores the current stragglers for the lifetime of this session.
func (s *State) SetStragglers(ctx context.Context, events []Event) error {
	if len(events) == 0 {
		return s.remove(ctx, stragglersNode)
	}
	data, err := encodeEvents(events)
	if err != nil {
		return fmt.Errorf("write %s: %w", stragglersNode, err)
	}
	return s.setEphemeral(ctx, stragglersNode, data)
}

// Stragglers returns an event for each current straggler, with the time of its detection and the latest figures.
func (s *State) Stragglers(ctx context.Context) ([]Event, error) {
	data, err := s.get(ctx, stragglersNode)
	if err != nil {
		return nil, err
	}
	return s.decodeEvents(data), nil
}

// Events returns the newest events of the site, the oldest of them first. A log that is not readable is logged and counts as empty.
func (s *State) Events(ctx context.Context) ([]Event, error) {
	data, err := s.get(ctx, eventsNode)
	if err != nil {
		return nil, err
	}
	return s.decodeEvents(data), nil
}

// WatchEvents calls changed with what Events returns, at once and after each change, until ctx ends.
func (s *State) WatchEvents(ctx context.Context, changed func([]Event)) error {
	return s.watchData(ctx, eventsNode, func(data []byte) { changed(s.decodeEvents(data)) })
}

func (s *State) decodeEvents(data []byte) []Event {
	if data == nil {
		return nil
	}
	var log eventLog
	text, err := znode.UnpackText[eventLog](data, nil)
	if err == nil {
		err = json.Unmarshal(text, &log)
	}
	if err == nil && log.Version != eventsVersion {
		err = fmt.Errorf("version %d, known is %d", log.Version, eventsVersion)
	}
	if err != nil {
		s.log.Warn("events are not readable", zap.Error(err))
		return nil
	}
	return log.Events
}
