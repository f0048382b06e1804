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
	pendingMigrationNode = "/gust-move"        // written by Nimbus
	moveAnswerNode       = "/gust-move-answer" // written by the target
)

// PendingMigration describes a migration whose assignment has not been written yet. The zero value means that there is none.
type PendingMigration struct {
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

// PublishMigration publishes a migration, and replaces any earlier announcement.
func (s *State) PublishMigration(ctx context.Context, a PendingMigration) error {
	if err := s.prepareMoveAnswer(ctx); err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.Nodes(), pendingMigrationNode, a)
}

// WithdrawMigration removes the announcement and its answer.
func (s *State) WithdrawMigration(ctx context.Context) error {
	return errors.Join(s.remove(ctx, pendingMigrationNode), s.remove(ctx, moveAnswerNode))
}

// PendingMigration returns the announced migration. One that cannot be decoded is logged and counts as none.
func (s *State) PendingMigration(ctx context.Context) (PendingMigration, error) {
	data, err := s.get(ctx, pendingMigrationNode)
	return decodeMigration[PendingMigration](s, data), err
}

// WatchPendingMigration calls changed with what PendingMigration returns, at once and after each change, until ctx ends.
func (s *State) WatchPendingMigration(ctx context.Context, changed func(PendingMigration)) error {
	return s.watchData(ctx, pendingMigrationNode, func(data []byte) { changed(decodeMigration[PendingMigration](s, data)) })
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
