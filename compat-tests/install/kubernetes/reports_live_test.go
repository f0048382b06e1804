// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file receives what the topologies report, and compares it with their keyed state.

package kubernetes

import (
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

// The address of the control plane, at which the test listens. testdata/sequence has it too.
const (
	reportHost = "10.77.0.1"
	reportPort = "7000"
)

// reports holds the datagrams "TOPOLOGY WHAT".
type reports struct {
	*cluster

	mu      sync.Mutex
	what    map[string][]string
	last    map[string]time.Time
	longest map[string]time.Duration // pause since the last check
}

func (c *cluster) listen() *reports {
	c.t.Helper()
	conn, err := listenInControlPlane()
	check(c.t, err)
	r := &reports{cluster: c, what: map[string][]string{}, last: map[string]time.Time{}, longest: map[string]time.Duration{}}
	var reader sync.WaitGroup
	reader.Go(func() {
		buffer := make([]byte, 256)
		for {
			n, _, err := conn.ReadFrom(buffer)
			if err != nil {
				return
			}
			topology, what, _ := strings.Cut(string(buffer[:n]), " ")
			r.note(topology, what)
		}
	})
	c.t.Cleanup(func() {
		check(c.t, conn.Close())
		reader.Wait()
	})
	return r
}

// listenInControlPlane uses a thread of its own, which ends in the other namespace.
func listenInControlPlane() (conn net.PacketConn, err error) {
	space, err := os.Open("/run/netns/" + controlPlane)
	if err != nil {
		return nil, err
	}
	defer func() { _ = space.Close() }()
	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread()
		if err = unix.Setns(int(space.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = net.ListenPacket("udp", net.JoinHostPort(reportHost, reportPort))
		}
	})
	thread.Wait()
	return conn, err
}

func (r *reports) note(topology, what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.what[topology] = append(r.what[topology], what)
	if last, ok := r.last[topology]; ok {
		r.longest[topology] = max(r.longest[topology], time.Since(last).Round(10*time.Millisecond))
	}
	r.last[topology] = time.Now()
}

func (r *reports) of(topology string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.what[topology])
}

// goOn waits for more reports of each topology, and logs the longest pauses since the last call.
func (r *reports) goOn(after string, topologies ...string) {
	r.t.Helper()
	for _, topology := range topologies {
		before := len(r.of(topology))
		poll := testbed.Poll{Limit: patience / 2, Explain: r.describe}
		poll.Until(r.t, topology+" to go on after "+after, func() bool { return len(r.of(topology)) > before+20 })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.t.Logf("the longest pauses during %s: %v", after, maps.Clone(r.longest))
	clear(r.longest)
}

// expectKept expects each acked id in the keyed state. gust is the command that runs gust in some pod.
func (r *reports) expectKept(after, gust string, topologies ...string) {
	r.t.Helper()
	for _, topology := range topologies {
		acked := r.of(topology)
		var text string
		testbed.Poll{Limit: patience / 2, Every: time.Second, Explain: r.describe}.Retry(r.t, "the state of "+topology, func() (err error) {
			if text, err = r.try(gust + " state scan --limit 0 --json " + topology); err != nil {
				return fmt.Errorf("%w: %.500s", err, text)
			}
			return nil
		})
		kept := map[string]bool{}
		for _, id := range regexp.MustCompile(`id\d{13}`).FindAllString(text, -1) {
			kept[id] = true
		}
		if missing := slices.DeleteFunc(slices.Clone(acked), func(id string) bool { return kept[id] }); len(missing) > 0 {
			r.t.Fatalf("after %s, the state of %s lacks %d of %d acked ids, such as %s\n%s", after, topology, len(missing), len(acked), missing[0], r.describe())
		}
	}
}

// expectExact expects that the dataflow has had no record out of sequence, and has not begun again since its report number from.
func (r *reports) expectExact(after string, from int) {
	r.t.Helper()
	all := r.of("sequence")
	if slices.Contains(all, "wrong") || slices.Contains(all[from:], "first") {
		r.t.Fatalf("after %s, the dataflow has lost or repeated records\n%s", after, r.describe())
	}
}
