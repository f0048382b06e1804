// SPDX-License-Identifier: Apache-2.0

package inquiry

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed/transcript"
)

// scripted is a spout and a mesh whose members answer at once.
type scripted struct {
	asker    *Asker
	settings Eligibility
	now      time.Duration
	members  []Member
	pending  map[int64]bool
	holds    []int64
	isAsked  bool
	failed   []string
}

func (s *scripted) Members() []Member         { return s.members }
func (s *scripted) Send(Member, Note)         { s.isAsked = true }
func (s *scripted) Pending() []int64          { return slices.Sorted(maps.Keys(s.pending)) }
func (s *scripted) IsPending(root int64) bool { return s.pending[root] }
func (s *scripted) Probe() []int64            { return []int64{-1} }

func (s *scripted) Fail(root int64) {
	delete(s.pending, root)
	s.failed = append(s.failed, strconv.FormatInt(root, 10))
}

func (s *scripted) wait(length time.Duration) string {
	var decisions []string
	began := s.now
	for s.now <= began+length {
		due := s.asker.Advance(s.now)
		for s.isAsked {
			s.isAsked = false
			for _, member := range s.members {
				s.asker.Report(Note{Kind: Report, From: member, Round: 7, Roots: s.holds})
			}
			s.asker.Answer(-1, s.now)
			due = s.asker.Advance(s.now)
		}
		if len(s.failed) > 0 {
			decisions = append(decisions, fmt.Sprintf("%d:%s", (s.now-began).Milliseconds(), strings.Join(s.failed, ",")))
		}
		s.failed = nil
		s.now = due
	}
	s.now = began + length
	return strings.Join(decisions, " ")
}

func numbersOf[T ~int64](e transcript.Event) (all []T) {
	for i := 1; i < len(e); i++ {
		all = append(all, T(e.Number(i)))
	}
	return all
}

func TestTranscripts(t *testing.T) {
	t.Parallel()
	var s *scripted
	transcript.Play(t, "inquiry", func(e transcript.Event) string {
		switch e[0] {
		case "spout":
			s = &scripted{pending: map[int64]bool{}, settings: Eligibility{
				HasTimeouts: !slices.Contains(e, "timeouts=off"), ReplaysEarly: !slices.Contains(e, "replay=off"), FollowsRebalances: !slices.Contains(e, "rebalance=off"),
			}}
			s.asker = NewAsker(s, s, 1, time.Duration(e.Setting("timeout"))*time.Second, func() int64 { return 7 })
		case "members":
			s.members = numbersOf[Member](e)
		case "holds":
			s.holds = numbersOf[int64](e)
		case "emit":
			for root := e.Number(1); root <= e.Number(2); root++ {
				s.pending[int64(root)] = true
			}
		case "ack":
			delete(s.pending, int64(e.Number(1)))
		case "loss":
			if s.settings.MayFail(slices.Contains(e, "rebalance")) {
				s.asker.Suspect(s.now, len(e) > 1)
			}
		case "wait":
			return s.wait(time.Duration(e.Number(1)) * time.Millisecond)
		case "status":
			return fmt.Sprintf("delaying=%t held=%d", s.asker.IsDelaying(s.now), s.asker.Held())
		default:
			return "an unknown event"
		}
		return ""
	})
}
