// SPDX-License-Identifier: Apache-2.0

// This file holds what the gateway tells its site of named streams. Storm has nothing like it.

package cluster

import (
	"context"

	"github.com/gust-stream/gust/federation/stream/query"
)

const (
	streamDoorNode = "/gust-stream-door"
	streamsNode    = "/gust-streams"
)

// StreamDoor is where a site's gateway serves named streams, and the secret that it wants to see. Each start of it has another.
type StreamDoor struct {
	Address string `json:"address"`
	Token   string `json:"token"`
}

// SetStreamDoor writes the door, which stays when the gateway goes.
func (s *State) SetStreamDoor(ctx context.Context, door StreamDoor) error {
	data, err := packVersioned(door)
	if err != nil {
		return err
	}
	return s.set(ctx, streamDoorNode, data)
}

// StreamDoor returns the last one; its Address is "" if no gateway has ever run.
func (s *State) StreamDoor(ctx context.Context) (StreamDoor, error) {
	door, _, err := readVersioned[StreamDoor](ctx, s, streamDoorNode)
	return door, err
}

// SetStreams writes what is shown of the site's streams. The streams themselves are on the gateway's disk.
func (s *State) SetStreams(ctx context.Context, streams []query.Status) error {
	data, err := packVersioned(streams)
	if err != nil {
		return err
	}
	return s.set(ctx, streamsNode, data)
}

// Streams returns what was written last.
func (s *State) Streams(ctx context.Context) ([]query.Status, error) {
	streams, _, err := readVersioned[[]query.Status](ctx, s, streamsNode)
	return append([]query.Status{}, streams...), err
}
