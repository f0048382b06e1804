// SPDX-License-Identifier: Apache-2.0

// This file tests the cut of several sites against a model of their holds, and the streams between sites with bad input.

package relay

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

// modelSite has one state, which changes all the time unless it is held.
type modelSite struct {
	mux     Mux
	latency time.Duration
	// down makes the operation with that name fail.
	down string

	mu    sync.Mutex
	holds map[string]*modelHold
}

type modelHold struct {
	from, until time.Time
	ended       bool
}

func newModelSite(latency time.Duration, down string) *modelSite {
	s := &modelSite{latency: latency, down: down, holds: map[string]*modelHold{}}
	PrepareCut().Handle(&s.mux, func(context.Context, Scope, struct{}) (none struct{}, _ error) { return none, nil })
	HoldCut().Handle(&s.mux, func(_ context.Context, scope Scope, longer time.Duration) (CutInfo, error) {
		id := fmt.Sprint("cut ", len(s.holds))
		s.holds[id] = &modelHold{from: time.Now(), until: time.Now().Add(HoldTime + longer)}
		def := stateapi.Definition{Name: scope.Name("count", 0), Tasks: 1, Shards: 1, Encoder: stateapi.DataflowEncoder}
		return CutInfo{ID: id, Checkpointed: true, States: []CutState{{Definition: def, Node: "one"}}}, nil
	})
	ReleaseCut().Handle(&s.mux, func(_ context.Context, _ Scope, held Held) (none struct{}, _ error) {
		hold := s.holds[held.ID]
		if time.Now().After(hold.until) {
			return none, Errorf(extension.Unavailable, "the hold has expired")
		}
		hold.until = time.Now()
		return none, nil
	})
	End().Handle(&s.mux, func(_ context.Context, _ Scope, id string) (none struct{}, _ error) {
		s.holds[id].ended = true
		return none, nil
	})
	return s
}

type modelHome map[string]*modelSite

func (h modelHome) Call(ctx context.Context, r *Request) (*Answer, error) {
	s := h[r.Site]
	if err := clock.Wait(ctx, s.latency); err != nil || r.Op == s.down {
		return nil, Errorf(extension.Unavailable, "the site is unreachable")
	}
	s.mu.Lock()
	answer, err := s.mux.Call(ctx, r)
	s.mu.Unlock()
	_ = clock.Wait(ctx, s.latency)
	return answer, err
}

var modelSites = []string{"asia", "eu", "us"}

func TestTheCutsOfAllSitesHaveAMomentInCommon(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			home := modelHome{}
			for _, site := range modelSites {
				home[site] = newModelSite(time.Duration(rng.IntN(2000))*time.Millisecond>>rng.IntN(6), "")
			}
			cuts, err := OpenCuts(t.Context(), home, Scope{Topology: "job"}, modelSites)
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			defer cuts.Close(t.Context())
			for _, a := range cuts {
				for _, b := range cuts {
					first := home[a.Site].holds[a.ID]
					if first.until.Before(home[b.Site].holds[b.ID].from) || first.ended {
						t.Errorf("seed %d: %s has gone on before %s was held", seed, a.Site, b.Site)
					}
				}
			}
		})
	}
}

func TestALostSiteLeavesNoCutInTheOthers(t *testing.T) {
	for _, op := range []string{PrepareCut().Name, HoldCut().Name, ReleaseCut().Name} {
		synctest.Test(t, func(t *testing.T) {
			home := modelHome{"asia": newModelSite(0, ""), "eu": newModelSite(0, ""), "us": newModelSite(0, op)}
			cuts, err := OpenCuts(t.Context(), home, Scope{Topology: "job"}, modelSites)
			if cuts != nil || fmt.Sprint(err) != "site us: the site is unreachable" {
				t.Errorf("%s: %v, %v", op, cuts, err)
			}
			for id, hold := range home["eu"].holds {
				if !hold.ended || op == PrepareCut().Name {
					t.Errorf("%s: eu has %s: %+v", op, id, hold)
				}
			}
		})
	}
}

// echo answers each request with its body.
type echo struct{}

func (echo) Call(_ context.Context, r *Request) (*Answer, error) {
	return &Answer{Result: []byte("true"), Body: append(r.Dst, r.Body...)}, nil
}

// recorded is a stream with fixed input.
type recorded struct {
	net.Conn
	in  io.Reader
	out bytes.Buffer
}

func (c *recorded) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c *recorded) Write(p []byte) (int, error) { return c.out.Write(p) }
func (*recorded) SetDeadline(time.Time) error   { return nil }

func validCall(tb testing.TB) []byte {
	tb.Helper()
	conn := &recorded{in: strings.NewReader("")}
	_, _, _ = ReadCut().Exchange(tb.Context(), Over(OverStream(conn)), Scope{}, "", ReadRequest{}, []byte("body"), nil)
	return conn.out.Bytes()
}

func TestAStreamAllocatesOnlyForWhatHasArrived(t *testing.T) {
	for _, length := range []uint32{1 << 31, maxStreamFrame + 1, maxStreamFrame} {
		input := append(binary.BigEndian.AppendUint32(nil, length), "half a frame"...)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		served := ServeStream(t.Context(), &recorded{in: bytes.NewReader(input)}, echo{})
		_, asked := ReadCut().Ask(t.Context(), Over(OverStream(&recorded{in: bytes.NewReader(input)})), Scope{}, "", ReadRequest{})
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; served == nil || asked == nil || used > maxStreamFrame/2 {
			t.Errorf("a length of %d takes %d bytes: %v, %v", length, used, served, asked)
		}
	}
}

func TestAStreamEndsIfItsPeerIsSilentOrDoesNotRead(t *testing.T) {
	call := validCall(t)
	for _, sent := range [][]byte{nil, call[:len(call)/2], call} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			go func() { _, _ = there.Write(sent) }()
			began := time.Now()
			if err := ServeStream(t.Context(), here, echo{}); err == nil || time.Since(began) != streamTimeout {
				t.Errorf("after %d bytes and %v: %v", len(sent), time.Since(began), err)
			}
			_ = here.Close()
		})
	}
}

func FuzzStream(f *testing.F) {
	call := validCall(f)
	served := &recorded{in: bytes.NewReader(call)}
	_ = ServeStream(f.Context(), served, echo{})
	answer := served.out.Bytes()
	_, body, err := ReadCut().Exchange(f.Context(), Over(OverStream(&recorded{in: bytes.NewReader(answer)})), Scope{}, "", ReadRequest{}, nil, nil)
	if err != nil || string(body) != "body" {
		f.Fatalf("the answer is %q: %v", body, err)
	}
	noise := make([]byte, 300)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for _, seed := range [][]byte{call, answer, noise, slices.Concat(call[:40], noise), bytes.Replace(call, []byte("gustRead"), []byte("killTopo"), 1)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if ServeStream(t.Context(), &recorded{in: bytes.NewReader(input)}, echo{}) == nil {
			t.Error("the end of the stream is no error")
		}
		_, _ = ReadCut().Ask(t.Context(), Over(OverStream(&recorded{in: bytes.NewReader(input)})), Scope{}, "", ReadRequest{})
	})
}
