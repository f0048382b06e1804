// SPDX-License-Identifier: Apache-2.0

// This file holds the migration that Nimbus has announced, and the answer of its target. Storm has no counterpart.

package cluster

import (
	"context"
	"errors"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// At most one migration is in progress in a site.
const (
	announcementNode = "/gust-move"        // written by Nimbus
	moveAnswerNode   = "/gust-move-answer" // written by the target
)

// Announcement describes a migration whose assignment has not been written yet. The zero value means that there is none.
type Announcement struct {
	ID       string           `json:"id"`       // unique among all announcements
	Topology string           `json:"topology"` // its id
	Executor storm.ExecutorID `json:"executor"` // one of the executors that migrate
	Move     Move             `json:"move"`
	// Worker is the future assignment of the target slot. It is set if the target must prepare for it and answer.
	Worker *storm.LocalAssignment `json:"worker,omitempty"`
}

// MoveAnswer says that the migration target is ready, or why it refuses.
type MoveAnswer struct {
	ID      string `json:"id"` // of the announcement
	Refusal string `json:"refusal,omitempty"`
}

// AnswersMoves reports whether a supervisor is gust's. Storm's supervisors do not read announcements.
func AnswersMoves(info *storm.SupervisorInfo) bool { return MaxFrame(info, 0) > 0 }

// Announce publishes a migration, and replaces any earlier announcement.
func (s *State) Announce(ctx context.Context, a Announcement) error {
	return znode.SetJSON(ctx, s.Nodes(), announcementNode, a)
}

// WithdrawAnnouncement removes the announcement and its answer.
func (s *State) WithdrawAnnouncement(ctx context.Context) error {
	return errors.Join(s.remove(ctx, announcementNode), s.remove(ctx, moveAnswerNode))
}

// Announcement returns the announced migration. One that cannot be decoded is logged and counts as none.
func (s *State) Announcement(ctx context.Context) (Announcement, error) {
	data, err := s.get(ctx, announcementNode)
	return decodeMigration[Announcement](s, data), err
}

// WatchAnnouncement calls changed with what Announcement returns, at once and after each change, until ctx ends.
func (s *State) WatchAnnouncement(ctx context.Context, changed func(Announcement)) error {
	return s.watchData(ctx, announcementNode, func(data []byte) { changed(decodeMigration[Announcement](s, data)) })
}

// AnswerMove answers an announcement.
func (s *State) AnswerMove(ctx context.Context, a MoveAnswer) error {
	return znode.SetJSON(ctx, s.Nodes(), moveAnswerNode, a)
}

// MoveAnswer returns the latest answer, which may belong to an earlier announcement. One that cannot be decoded is logged and counts as
// none.
func (s *State) MoveAnswer(ctx context.Context) (MoveAnswer, error) {
	data, err := s.get(ctx, moveAnswerNode)
	return decodeMigration[MoveAnswer](s, data), err
}

func decodeMigration[T any](s *State, data []byte) (value T) {
	if data == nil {
		return value
	}
	value, err := znode.UnpackJSON[T](data)
	if err != nil {
		s.log.Warn("ignoring a migration znode that cannot be decoded", zap.Error(err))
	}
	return value
}
