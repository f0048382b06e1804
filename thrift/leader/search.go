// SPDX-License-Identifier: Apache-2.0

// This file finds the leader among several seeds, any of which may be down, frozen or a standby.
//
// Only a Nimbus that names itself counts as the leader. The kernel of a frozen leader still accepts connections, and the
// standbys name that leader until its session expires, so their word is not enough. While any address has yet to answer, the
// others are asked again at intervals, and the search therefore ends as soon as a standby has taken over. It fails at once when
// every address has answered or failed.

package leader

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// headStart is how long a seed may be silent before the next one is asked too.
	headStart = 100 * time.Millisecond
	// askAgain is the shortest time between two questions to one address.
	askAgain = 500 * time.Millisecond
	// searchTimeout limits a search. It exceeds the time in which ZooKeeper expires the default session of a silent leader.
	searchTimeout = 30 * time.Second
)

// answer is the result of asking one address.
type answer struct {
	addr, named string
	nimbus      *Nimbus
	err         error
}

// candidate is an address that a search has asked.
type candidate struct {
	asked   time.Time
	waiting bool
	// slow is set if its last attempt failed only after a long wait. Asking it again would keep the search from ending.
	slow bool
	// denied is set if its last attempt failed at the login.
	denied bool
	fault  string
}

// searcher holds the state of one search. Only the goroutine of search uses known and waiting.
type searcher struct {
	cfg     rpc.ClientConfig
	known   map[string]*candidate
	waiting int
	answers chan answer
	asking  sync.WaitGroup
	// refusal is the last AuthorizationException with which a Nimbus has answered, or nil.
	refusal *storm.AuthorizationException
}

func search(ctx context.Context, cfg Config) (*Nimbus, error) {
	s := &searcher{cfg: cfg.RPC, known: map[string]*candidate{}, answers: make(chan answer)}
	defer s.asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	tick := time.NewTicker(headStart)
	defer tick.Stop()
	for seeds, due := cfg.Seeds, true; ; {
		for len(seeds) > 0 && (due || s.waiting == 0) {
			due = !s.add(ctx, seedAddr(seeds[0], cfg.Port))
			seeds = seeds[1:]
		}
		if s.waiting == 0 {
			return nil, s.faults()
		}
		select {
		case a := <-s.answers:
			if a.nimbus != nil {
				return a.nimbus, nil
			}
			s.record(ctx, a)
		case <-tick.C:
			due = true
			s.repeat(ctx)
		case <-ctx.Done():
			return nil, s.faults()
		}
	}
}

// add asks an address unless it is known already, and reports whether it did.
func (s *searcher) add(ctx context.Context, addr string) bool {
	if s.known[addr] != nil {
		return false
	}
	s.known[addr] = &candidate{}
	s.start(ctx, addr)
	return true
}

func (s *searcher) start(ctx context.Context, addr string) {
	*s.known[addr] = candidate{asked: time.Now(), waiting: true, fault: addr + " does not answer"}
	s.waiting++
	s.asking.Go(func() {
		a := answer{addr: addr}
		a.nimbus, a.named, a.err = ask(ctx, addr, s.cfg)
		select {
		case s.answers <- a:
		case <-ctx.Done():
			if a.nimbus != nil {
				_ = a.nimbus.Close() // nobody has used it
			}
		}
	})
}

// record notes an answer that is not the leader's own, and asks the leader that it names.
func (s *searcher) record(ctx context.Context, a answer) {
	c := s.known[a.addr]
	c.waiting = false
	s.waiting--
	if a.err != nil {
		c.fault, c.slow = a.err.Error(), time.Since(c.asked) > 2*askAgain
		c.denied = errors.Is(a.err, rpc.ErrLogin)
		if refusal, ok := errors.AsType[*storm.AuthorizationException](a.err); ok {
			s.refusal = refusal
		}
		return
	}
	c.fault = a.addr + " names " + a.named + " as the leader"
	s.add(ctx, a.named)
}

// repeat asks those addresses again whose answers may be outdated.
func (s *searcher) repeat(ctx context.Context) {
	for addr, c := range s.known {
		if !c.waiting && !c.slow && time.Since(c.asked) >= askAgain {
			s.start(ctx, addr)
		}
	}
}

// faults says for each address why it was of no use.
func (s *searcher) faults() error {
	if s.refusal != nil {
		return s.refusal
	}
	var faults []string
	denied := false
	for _, addr := range slices.Sorted(maps.Keys(s.known)) {
		faults, denied = append(faults, s.known[addr].fault), denied || s.known[addr].denied
	}
	if denied {
		return loginError(strings.Join(faults, "; "))
	}
	return errors.New(strings.Join(faults, "; "))
}
