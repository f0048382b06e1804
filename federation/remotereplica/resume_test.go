// SPDX-License-Identifier: Apache-2.0

// This file breaks the link under a transfer, and counts the bytes that are sent.

package remotereplica

import (
	"crypto/rand"
	"fmt"
	"io"
	"math"
	"net"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// brittleLink counts the bytes from eu. It breaks once when their number passes breakAt, and in place of an answer while mute is set.
type brittleLink struct {
	sent, breakAt atomic.Int64
	mute          atomic.Bool
	breaks        atomic.Int64
}

func (l *brittleLink) ends() (near, far net.Conn) {
	near, far = net.Pipe()
	fail := func(conn net.Conn) (int, error) {
		l.breaks.Add(1)
		_ = conn.Close()
		return 0, io.ErrClosedPipe
	}
	near = hookedConn{near, func(conn net.Conn, b []byte) (int, error) {
		sent := l.sent.Add(int64(len(b)))
		if sent > l.breakAt.Load() {
			l.breakAt.Store(math.MaxInt64)
			return fail(conn)
		}
		return conn.Write(b)
	}}
	far = hookedConn{far, func(conn net.Conn, b []byte) (int, error) {
		muted := l.mute.Swap(false)
		if muted {
			return fail(conn)
		}
		return conn.Write(b)
	}}
	return near, far
}

const valueBytes = 64 << 10

// overBrittleLink returns two sites and a state in eu with that many values, which replicate begins to send.
func overBrittleLink(t *testing.T, values int) (eu, us *site, session uint64, link *brittleLink) {
	t.Helper()
	s := withStandby(multisite.Wait)
	s.Plan.Placement.Standbys = nil
	eu, us = startPair(t, s)
	link = &brittleLink{}
	link.breakAt.Store(math.MaxInt64)
	eu.ends = link.ends
	session = eu.open(t, "count")
	var batch stateapi.Batch
	for i := range values {
		value := make([]byte, valueBytes)
		_, _ = rand.Read(value)
		batch.Put([]byte(strconv.Itoa(i)), value)
		if i%16 == 15 {
			testbed.Must(t, eu.write(t.Context(), session, batch.Bytes()))
			batch = stateapi.Batch{}
		}
	}
	return eu, us, session, link
}

func replicate(t *testing.T, eu, us *site) {
	t.Helper()
	us.setPlacement(withStandby(multisite.Wait).Plan.Placement)
	eu.setPlacement(withStandby(multisite.Wait).Plan.Placement)
	often.Until(t, "the replica", func() bool { return us.replicaStatus().Whole })
}

func expectValues(t *testing.T, us *site, values int) (session uint64) {
	t.Helper()
	takeOver(t, us)
	session = us.open(t, "count")
	for i := range values {
		if got := us.get(t, session, strconv.Itoa(i)); len(got) != valueBytes {
			t.Fatalf("value %d has %d bytes", i, len(got))
		}
	}
	return session
}

func TestOnlyChangesAreSentAfterABreak(t *testing.T) {
	t.Parallel()
	eu, us, session, link := overBrittleLink(t, 32)
	replicate(t, eu, us)
	before := link.sent.Load()
	const rounds = 6
	change := string(make([]byte, 10_000))
	for i := range rounds {
		// The link breaks within a round or in place of its answer. A commit that was applied twice would be out of place.
		testbed.Must(t, eu.store.Prepare(t.Context(), session, int64(i+1), put(fmt.Sprint("change", i), change)))
		if i%2 == 0 {
			link.breakAt.Store(link.sent.Load())
		} else {
			link.mute.Store(true)
		}
		_, err := eu.store.Commit(t.Context(), session, int64(i+1))
		testbed.Must(t, err)
	}
	if sent := link.sent.Load() - before; sent > 3*rounds*int64(len(change)) || link.breaks.Load() != rounds {
		t.Errorf("%d bytes were sent over %d breaks", sent, link.breaks.Load())
	}
	session = expectValues(t, us, 32)
	for i := range rounds {
		if us.get(t, session, fmt.Sprint("change", i)) != change {
			t.Errorf("change %d is missing", i)
		}
	}
}

func TestTheKeysAreContinuedAfterABreak(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	const values = 5 * shuffleBytes / 2 / valueBytes
	eu, us, _, link := overBrittleLink(t, values)
	link.breakAt.Store(values * valueBytes * 19 / 20)
	replicate(t, eu, us)
	if sent := link.sent.Load(); sent > values*valueBytes+shuffleBytes+2*batchBytes || link.breaks.Load() != 1 {
		t.Errorf("%d bytes were sent over %d breaks", sent, link.breaks.Load())
	}
	expectValues(t, us, values)
}

func TestATransferStartsAgainIfTheReceiverHasLostIt(t *testing.T) {
	t.Parallel()
	eu, us, session, _ := overBrittleLink(t, 16)
	replicate(t, eu, us)
	us.stopStore()
	us.startStore(t, 1<<28)
	testbed.Must(t, eu.write(t.Context(), session, put("later", "1")))
	if got := us.get(t, expectValues(t, us, 16), "later"); got != "1" {
		t.Errorf("the later value is %q", got)
	}
}

func TestAnUnfinishedTransferIsDeletedWhenNoLongerWanted(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	conn, err := eu.call(t.Context(), "us", Hello{Topology: "counts-1", Task: 1, State: "count", Shards: 1, Transfer: "one"})
	testbed.Must(t, err)
	l := newFrameConn(conn)
	testbed.Must(t, l.send(frameHeader{Kind: kindBase}, nil), l.roundTrip(frameHeader{Kind: kindSync}), conn.Close())
	d := us.remoteStore.Load()
	often.Until(t, "the transfer to be kept", func() bool { return d.entryOf(countKey()).parked != nil })
	us.setPlacement(countsTopology().Plan.Placement)
	often.Until(t, "its namespace to be deleted", func() bool { return len(d.store.Namespaces()) == 0 })
}
