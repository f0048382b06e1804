// SPDX-License-Identifier: Apache-2.0

// Asking the supervisors, and merging their answers.

package taps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// maxTaps limits the taps in progress.
	maxTaps        = 32
	connectTimeout = 2 * time.Second
	// linger is how long the other workers are waited for once there are enough tuples.
	linger = 300 * time.Millisecond
)

// Service answers taps. It is safe for concurrent use once its exported fields are set.
type Service struct {
	Model *model.Model
	// Find returns the topology with the name that a client gave. It fails if this Nimbus is not the leader.
	Find func(ctx context.Context, name string) (*model.Topology, error)
	// Key returns the key that Nimbus shares with the supervisors.
	Key func(ctx context.Context) ([]byte, error)
	// Secure adds the login for supervisors to a client's settings.
	Secure func(rpc.ClientConfig) rpc.ClientConfig

	open atomic.Int32
}

// answer is the result of one worker.
type answer struct {
	slot   model.Slot
	tuples []tap.Tuple
	err    error
}

// Tap returns the next tuples that a component emits.
func (s *Service) Tap(ctx context.Context, r tap.Request) (sample tap.Sample, err error) {
	t, err := s.Find(ctx, r.Topology)
	if err != nil {
		return sample, err
	}
	q, err := r.Complete()
	if err != nil {
		return sample, extension.WithCode(extension.Invalid, err)
	}
	if err := check(t, q); err != nil {
		return sample, err
	}
	slots := slotsOf(t, q.Component)
	if sites := otherSites(t, q.Component); len(sites) > 0 {
		sample.Warnings = append(sample.Warnings, fmt.Sprintf("the tasks of %s in %s can be tapped only from there", q.Component, strings.Join(sites, " and ")))
	}
	if len(slots) == 0 {
		return sample, nothing(q, append(sample.Warnings, "it has no worker in this cluster"))
	}
	if len(slots) > tap.MaxWorkers {
		sample.Warnings = append(sample.Warnings, fmt.Sprintf("only %d of the %d workers were sampled", tap.MaxWorkers, len(slots)))
		rand.Shuffle(len(slots), func(i, j int) { slots[i], slots[j] = slots[j], slots[i] })
		slots = slots[:tap.MaxWorkers]
	}
	defer s.open.Add(-1)
	if s.open.Add(1) > maxTaps {
		return sample, refuse(extension.Conflict, "%d taps are open already; try again", maxTaps)
	}
	key, err := s.Key(ctx)
	if err != nil {
		return sample, fmt.Errorf("read the supervisors' key: %w", err)
	}
	var answers []answer
	rpc.Aside(ctx, func() { answers = s.gather(ctx, tap.Order{Query: q, Topology: t.ID}, key, slots) })
	sample.Warnings = append(sample.Warnings, s.failures(answers)...)
	if !slices.ContainsFunc(answers, func(a answer) bool { return a.err == nil }) {
		return sample, nothing(q, sample.Warnings)
	}
	var full bool
	switch sample.Tuples, full = merge(answers, q.Count); {
	case full:
		sample.Warnings = append(sample.Warnings, fmt.Sprintf("the sample has reached its limit of %d KiB", tap.MaxBytes>>10))
	case len(sample.Tuples) == 0 && t.Base.Status != storm.TopologyStatus_ACTIVE:
		sample.Warnings = append(sample.Warnings, fmt.Sprintf("no tuple within %s; the topology is %s", q.Wait(), strings.ToLower(t.Base.Status.String())))
	case len(sample.Tuples) == 0:
		sample.Warnings = append(sample.Warnings, fmt.Sprintf("no tuple within %s", q.Wait()))
	}
	return sample, nil
}

func nothing(q tap.Query, reasons []string) error {
	return refuse(extension.Conflict, "nothing can be sampled from %s: %s", q.Component, strings.Join(reasons, "; "))
}

// gather asks all workers at once. It leaves out those that are still waiting for tuples when the others have enough.
func (s *Service) gather(ctx context.Context, order tap.Order, key []byte, slots []model.Slot) (answers []answer) {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithTimeout(ctx, order.Wait()+tap.Grace+connectTimeout)
	defer cancel()
	results := make(chan answer, len(slots))
	for _, slot := range slots {
		own := order
		own.Node, own.Port = slot.Node, int(slot.Port)
		own.Sign(key)
		calls.Go(func() {
			tuples, err := s.ask(ctx, own)
			results <- answer{slot, tuples, err}
		})
	}
	var enough <-chan time.Time
	for count := 0; len(answers) < len(slots); {
		select {
		case a := <-results:
			if answers, count = append(answers, a), count+len(a.tuples); count >= order.Count && enough == nil {
				enough = time.After(linger)
			}
		case <-enough:
			return answers
		}
	}
	return answers
}

func (s *Service) ask(ctx context.Context, order tap.Order) ([]tap.Tuple, error) {
	addr, info := s.Model.SupervisorAddr(order.Node)
	if info == nil {
		return nil, errors.New("its supervisor is not running")
	}
	conn, err := rpc.Dial(ctx, addr, s.Secure(rpc.ClientConfig{ConnectTimeout: connectTimeout, CallTimeout: tap.MaxWait + 2*tap.Grace}))
	if err != nil {
		return nil, fmt.Errorf("its supervisor cannot be reached: %w", err)
	}
	defer conn.Close() //nolint:errcheck // the answer has been read
	tuples, err := tap.WorkerCall().Ask(ctx, storm.NewNimbusClient(conn), order)
	if e, ok := errors.AsType[thrift.TApplicationException](err); ok && e.TypeId() == thrift.UNKNOWN_METHOD {
		return nil, errors.New("its supervisor is Apache Storm's, or of gust 0.2.0 or older")
	}
	return tuples, err
}

// failures returns a line for each reason for which workers were not sampled.
func (s *Service) failures(answers []answer) (lines []string) {
	workers := map[string][]string{}
	for _, a := range answers {
		if a.err != nil {
			workers[a.err.Error()] = append(workers[a.err.Error()], fmt.Sprintf("%s:%d", cmp.Or(s.Model.HostOf(a.slot.Node), a.slot.Node), a.slot.Port))
		}
	}
	for _, why := range slices.Sorted(maps.Keys(workers)) {
		slices.Sort(workers[why])
		lines = append(lines, fmt.Sprintf("worker %s: %s", strings.Join(workers[why], ", "), why))
	}
	return lines
}

// merge takes tuples from the workers in turn. full says that it has stopped for their size.
func merge(answers []answer, count int) (tuples []tap.Tuple, full bool) {
	tuples = []tap.Tuple{}
	bytes := 0
	for turn := range count {
		for _, a := range answers {
			if turn < len(a.tuples) && len(tuples) < count && bytes < tap.MaxBytes {
				tuples, bytes = append(tuples, a.tuples[turn]), bytes+a.tuples[turn].Size()
			}
		}
	}
	slices.SortStableFunc(tuples, func(a, b tap.Tuple) int { return cmp.Compare(a.Time, b.Time) })
	return tuples, bytes >= tap.MaxBytes && len(tuples) < count
}
