// SPDX-License-Identifier: Apache-2.0

package link

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/internal/testbed/transcript"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/tuple"
)

// scripted is a client without a socket.
type scripted struct {
	session
	dropped int
	// hasBatch says that the connection has just begun, which has queued the first batch.
	hasBatch bool
}

func newScripted(e transcript.Event) *scripted {
	s := &scripted{}
	s.Client = NewClient(ClientConfig{
		Sources: frame.NewSources(map[int32]string{1: "__acker", 2: "bolt", 3: "bolt"}, nil), Log: zap.NewNop(), Ackers: []int32{1},
		Patience: time.Minute, Timeout: time.Duration(e.Setting("timeout")) * time.Second,
		Dropped: func() { s.dropped++ }, IsPlanned: func() bool { return slices.Contains(e, "planned") },
	})
	return s
}

// emit ignores compression, because a Go worker keeps tuples before it encodes them.
func (s *scripted) emit(e transcript.Event) {
	t := &tuple.Tuple{Source: &tuple.Source{Stream: tuple.DefaultStream}, Values: []any{make([]byte, e.Number(4))}}
	if e[2] != "untracked" {
		t.Anchor.Root = 1
	}
	if e[2] == "ack" {
		t.Stream = tuple.AckStream
	}
	for range e.Number(1) {
		s.Send([]tuple.Message{{Task: int32(e.Number(3)), Tuple: t}})
	}
}

func (s *scripted) nextBatch() string {
	if !s.hasBatch {
		s.catchUp()
	}
	s.hasBatch = false
	counts := map[int32]int{}
	for _, m := range s.take() {
		counts[m.Task]++
	}
	var words []string
	for _, task := range slices.Sorted(maps.Keys(counts)) {
		words = append(words, fmt.Sprintf("%d:%d", task, counts[task]))
	}
	return strings.Join(words, " ")
}

func (s *scripted) describe() string {
	var waits []string
	for _, task := range []int32{1, 2, 3} {
		if s.Blocked(task) {
			waits = append(waits, strconv.Itoa(int(task)))
		}
	}
	return fmt.Sprintf("kept=%d dropped=%d waits=%s", s.Stats().Pending, s.dropped, strings.Join(waits, ","))
}

func TestTranscripts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var s *scripted
		transcript.Play(t, "link", func(e transcript.Event) string {
			switch e[0] {
			case "link":
				s = newScripted(e)
			case "connect":
				s.hasBatch = s.begin(kryo.Status{Worker: inquiry.Greeting{Member: 1, Awaited: len(e) > 1}.String()}, false)
			case "end":
				s.end()
			case "send":
				s.emit(e)
			case "block":
				s.status(kryo.Status{Blocked: []int32{int32(e.Number(1))}})
			case "free":
				s.status(kryo.Status{Free: []int32{int32(e.Number(1))}})
			case "wait":
				for range e.Number(1) {
					synctest.Sleep(time.Second)
					s.age(time.Now())
				}
			case "write":
				return s.nextBatch()
			case "status":
				return s.describe()
			default:
				return "an unknown event"
			}
			return ""
		})
	})
}
