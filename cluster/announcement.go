// SPDX-License-Identifier: Apache-2.0

// This file holds the move that Nimbus has announced, and the target's answer. Storm has nothing like it.

package cluster

import (
	"context"
	"errors"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// A site has one move under way at most.
const (
	announcementNode = "/gust-move"        // written by Nimbus
	moveAnswerNode   = "/gust-move-answer" // written by the target
)

// Announcement is a move whose assignment is not written yet. The zero value is none.
type Announcement struct {
	ID       string           `json:"id"`       // that no other has had
	Topology string           `json:"topology"` // its id
	Executor storm.ExecutorID `json:"executor"` // one of those that move
	Move     Move             `json:"move"`
	// Worker is what the target slot will be assigned, if its supervisor is to get ready for that and to answer.
	Worker *storm.LocalAssignment `json:"worker,omitempty"`
}

// MoveAnswer says that the target of a move is ready, or why it will not be.
type MoveAnswer struct {
	ID      string `json:"id"` // of the announcement
	Refusal string `json:"refusal,omitempty"`
}

// AnswersMoves says whether a supervisor is one of gust: Storm's read no announcements.
func AnswersMoves(info *storm.SupervisorInfo) bool { return MaxFrame(info, 0) > 0 }

// Announce tells of a move, in place of any other.
func (s *State) Announce(ctx context.Context, a Announcement) error {
	return znode.SetJSON(ctx, s.Nodes(), announcementNode, a)
}

// WithdrawAnnouncement removes the announcement and its answer.
func (s *State) WithdrawAnnouncement(ctx context.Context) error {
	return errors.Join(s.remove(ctx, announcementNode), s.remove(ctx, moveAnswerNode))
}

// Announcement is the announced move. One that is not readable is logged and counts as none.
func (s *State) Announcement(ctx context.Context) (Announcement, error) {
	data, err := s.get(ctx, announcementNode)
	return ofMove[Announcement](s, data), err
}

// WatchAnnouncement calls changed with what Announcement returns, at once and after each change, until ctx ends.
func (s *State) WatchAnnouncement(ctx context.Context, changed func(Announcement)) error {
	return s.watchData(ctx, announcementNode, func(data []byte) { changed(ofMove[Announcement](s, data)) })
}

// AnswerMove answers an announcement.
func (s *State) AnswerMove(ctx context.Context, a MoveAnswer) error {
	return znode.SetJSON(ctx, s.Nodes(), moveAnswerNode, a)
}

// MoveAnswer is the newest answer, which may be to an earlier announcement. One that is not readable is logged and counts as none.
func (s *State) MoveAnswer(ctx context.Context) (MoveAnswer, error) {
	data, err := s.get(ctx, moveAnswerNode)
	return ofMove[MoveAnswer](s, data), err
}

func ofMove[T any](s *State, data []byte) (value T) {
	if data == nil {
		return value
	}
	value, err := znode.UnpackJSON[T](data)
	if err != nil {
		s.log.Warn("a node about a move is not readable", zap.Error(err))
	}
	return value
}
