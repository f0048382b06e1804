// SPDX-License-Identifier: Apache-2.0

// This file tests the broker's limits and waits on a simulated clock.

package drpc

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

func connected() bool { return false }

// submit starts a call, and returns when it waits or has ended.
func submit(t *testing.T, b *broker, function, args string) <-chan answer {
	t.Helper()
	answered := make(chan answer, 1)
	go func() { answered <- b.execute(t.Context(), function, args, connected) }()
	synctest.Wait()
	return answered
}

func wantAnswer(t *testing.T, a answer, outcome Outcome, status int, says string) {
	t.Helper()
	text := a.result
	if a.fault != nil {
		text = a.fault.Msg
	}
	if a.outcome != outcome || a.status != status || !strings.Contains(text, says) {
		t.Fatalf("got %s, %d, %.200q; want %s, %d, %q", a.outcome, a.status, text, outcome, status, says)
	}
}

// simulate runs a test on a broker, and then checks that it holds no request.
func simulate(t *testing.T, conf config.Conf, test func(*testing.T, *broker)) {
	t.Helper()
	t.Parallel()
	cfg := configOf(t, conf)
	synctest.Test(t, func(t *testing.T) {
		b := newBroker(cfg, zap.NewNop())
		test(t, b)
		b.close()
		if b.bytes != 0 || len(b.requests) != 0 {
			t.Errorf("%d requests and %d bytes are left", len(b.requests), b.bytes)
		}
		for name, f := range b.functions {
			if f.spouts == 0 || f.running != 0 || len(f.held) != 0 {
				t.Errorf("function %s is left: %+v", name, f)
			}
		}
	})
}

func sleep(d time.Duration) { <-time.After(d) }

func TestRequestsAreFetchedOnceAndInOrder(t *testing.T) {
	simulate(t, nil, func(t *testing.T, b *broker) {
		t.Helper()
		first, second, s := submit(t, b, "f", "1"), submit(t, b, "f", "2"), newSpout()
		if r := b.fetch(newSpout(), "g", connected); r != nil {
			t.Fatalf("another function got %q", r.args)
		}
		one, two := b.fetch(s, "f", connected), b.fetch(s, "f", connected)
		if one.args != "1" || two.args != "2" || b.fetch(s, "f", connected) != nil {
			t.Fatalf("fetched %q and %q, or a third", one.args, two.args)
		}
		b.respond(two.id, answer{outcome: Succeeded, result: "two"})
		b.respond(two.id, requestFailed())
		b.respond(one.id, requestFailed())
		wantAnswer(t, <-second, Succeeded, 0, "two")
		wantAnswer(t, <-first, Failed, http.StatusBadRequest, "Request failed")
	})
}

func TestARestartedServerIgnoresLateResults(t *testing.T) {
	simulate(t, nil, func(t *testing.T, old *broker) {
		t.Helper()
		submit(t, old, "f", "old")
		late := old.fetch(newSpout(), "f", connected)
		sleep(time.Millisecond)
		b := newBroker(old.cfg, zap.NewNop())
		answered := submit(t, b, "f", "new")
		b.respond(late.id, answer{outcome: Succeeded})
		wantAnswer(t, <-answered, TimedOut, http.StatusGatewayTimeout, "Timed Out")
	})
}

func TestAFunctionThatNobodyServes(t *testing.T) {
	simulate(t, config.Conf{config.DrpcQueueSize: 2, config.DrpcWorkerThreads: 1}, func(t *testing.T, b *broker) {
		t.Helper()
		began, oldest := time.Now(), submit(t, b, "f", "")
		submit(t, b, "f", "")
		submit(t, b, "f", "")
		wantAnswer(t, <-submit(t, b, "f", ""), Refused, http.StatusServiceUnavailable, `the queue of function "f" is full: 3 requests`)
		other := submit(t, b, "g", "")
		b.respond(b.fetch(newSpout(), "g", connected).id, answer{outcome: Succeeded})
		wantAnswer(t, <-other, Succeeded, 0, "")
		wantAnswer(t, <-oldest, TimedOut, http.StatusGatewayTimeout, "Timed Out")
		if synctest.Wait(); time.Since(began) != 600*time.Second || b.fetch(newSpout(), "f", connected) != nil {
			t.Errorf("timed out after %s, or left a request in the queue", time.Since(began))
		}
	})
}

func TestFunctionsAreBoundedAndTopologiesComeFirst(t *testing.T) {
	simulate(t, config.Conf{config.GustDrpcMaxFunctions: 2}, func(t *testing.T, b *broker) {
		t.Helper()
		b.fetch(newSpout(), "served", connected)
		junk := submit(t, b, "junk", "")
		wantAnswer(t, <-submit(t, b, "more", ""), Refused, http.StatusServiceUnavailable, config.GustDrpcMaxFunctions)
		b.fetch(newSpout(), "new", connected)
		wantAnswer(t, <-junk, Refused, http.StatusServiceUnavailable, `no room for function "junk"`)
		for i := range 100 {
			b.fetch(newSpout(), strconv.Itoa(i), connected)
		}
		if len(b.functions) != 2 || b.functions["served"] == nil || b.functions["new"] == nil {
			t.Errorf("the functions are %v", b.functions)
		}
		wantAnswer(t, <-submit(t, b, strings.Repeat("x", maxName+1), ""), Refused, http.StatusBadRequest, "longer than")
	})
}

func TestBytesAreBounded(t *testing.T) {
	simulate(t, config.Conf{config.GustDrpcBufferMb: 4}, func(t *testing.T, b *broker) {
		t.Helper()
		large, s := strings.Repeat("x", 1<<20-requestBytes), newSpout()
		b.fetch(s, "f", connected)
		submit(t, b, "junk", large)
		submit(t, b, "junk", large)
		wantAnswer(t, <-submit(t, b, "junk", ""), Refused, http.StatusServiceUnavailable, `no topology serves function "junk"`)
		submit(t, b, "f", large)
		submit(t, b, "f", large)
		wantAnswer(t, <-submit(t, b, "f", ""), Refused, http.StatusServiceUnavailable, "the server is full")
		for range 2 {
			b.respond(b.fetch(s, "f", connected).id, requestFailed())
		}
		call := func(result string) answer {
			answered := submit(t, b, "f", "")
			b.respond(b.fetch(s, "f", connected).id, answer{outcome: Succeeded, result: result})
			return <-answered
		}
		for range 4 {
			wantAnswer(t, call(large), Succeeded, 0, "x")
		}
		wantAnswer(t, call(large), Refused, http.StatusServiceUnavailable, "have not read theirs")
		wantAnswer(t, call("small"), Succeeded, 0, "small")
	})
}

func TestAWorkerThatDiesWithRequests(t *testing.T) {
	simulate(t, nil, func(t *testing.T, b *broker) {
		t.Helper()
		lost, finished, s := submit(t, b, "f", ""), submit(t, b, "f", ""), newSpout()
		b.fetch(s, "f", connected)
		r := b.fetch(s, "f", connected)
		sleep(time.Minute)
		b.disconnect(s)
		died := time.Now()
		sleep(20 * time.Second)
		b.respond(r.id, answer{outcome: Succeeded, result: "from another worker"})
		wantAnswer(t, <-finished, Succeeded, 0, "from another worker")
		if b.fetch(newSpout(), "f", connected) != nil {
			t.Error("a request was repeated")
		}
		wantAnswer(t, <-lost, TimedOut, http.StatusGatewayTimeout, "has disconnected")
		if waited := time.Since(died); waited < 30*time.Second || waited > 30*time.Second+checkEvery {
			t.Errorf("failed after %s", waited)
		}
	})
}

// waited returns how long a fetch takes.
func waited(b *broker, s *spout, function string) time.Duration {
	began := time.Now()
	b.fetch(s, function, connected)
	return time.Since(began)
}

func TestFetchesWaitOnlyWhenThatDelaysNothing(t *testing.T) {
	simulate(t, config.Conf{config.DrpcServers: []any{"one"}}, func(t *testing.T, b *broker) {
		t.Helper()
		s := newSpout()
		polls := func(n int, function string, want time.Duration, when string) {
			t.Helper()
			for range n {
				if got := waited(b, s, function); got != want {
					t.Fatalf("%s, a fetch takes %s, want %s", when, got, want)
				}
			}
		}
		polls(drainPolls, "f", 0, "on a new connection")
		polls(3, "f", 10*time.Millisecond, "while idle")
		time.AfterFunc(time.Millisecond, func() { b.execute(context.WithoutCancel(t.Context()), "f", "", connected) })
		began, r := time.Now(), b.fetch(s, "f", connected)
		if r == nil || time.Since(began) != time.Millisecond {
			t.Fatalf("a waiting fetch got %v after %s", r, time.Since(began))
		}
		polls(3*drainPolls, "f", 0, "with a request in flight")
		b.respond(r.id, answer{outcome: Succeeded})
		polls(drainPolls, "f", 0, "while acks may be unread")
		polls(1, "f", 10*time.Millisecond, "when idle again")
		submit(t, b, "f", "")
		submit(t, b, "f", "")
		polls(2, "f", 0, "with requests in the queue")
		polls(1, "f", burstGap, "at the end of a burst")
		polls(3, "f", 0, "after a burst")
		s = newSpout()
		polls(1, "f", 0, "on a new connection")
		polls(3*drainPolls, "g", 0, "on a connection with two functions")
	})
}

func TestFetchesNeverWaitWithSeveralServers(t *testing.T) {
	t.Parallel()
	for _, servers := range []any{nil, []any{"a", "b"}} {
		if hold := configOf(t, config.Conf{config.DrpcServers: servers}).Hold; hold != 0 {
			t.Errorf("with the servers %v, a fetch waits for %s", servers, hold)
		}
	}
}

func TestARequestIsNotHandedToADeadWorker(t *testing.T) {
	simulate(t, config.Conf{config.DrpcServers: []any{"one"}}, func(t *testing.T, b *broker) {
		t.Helper()
		var got [2]chan *request
		for i := range got {
			s := newSpout()
			s.idlePolls, got[i] = drainPolls, make(chan *request, 1)
			go func() { got[i] <- b.fetch(s, "f", func() bool { return i == 0 }) }()
			synctest.Wait()
		}
		began := time.Now()
		submit(t, b, "f", "")
		if dead, alive := <-got[0], <-got[1]; dead != nil || alive == nil || time.Since(began) != 0 {
			t.Errorf("the dead worker got %v, and the other %v after %s", dead, alive, time.Since(began))
		}
	})
}
