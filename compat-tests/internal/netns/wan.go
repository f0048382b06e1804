// SPDX-License-Identifier: Apache-2.0

// This file joins many sites by long lines, over which each has the same addresses for all others.

package netns

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed/netem"
)

// wanMTU is large, because every packet passes through the test's process.
const wanMTU = 60_000

// WAN has a namespace for each site. Two sites reach each other's public addresses only if they have a line.
type WAN struct {
	*Network
	names []string
	lines []wanLine
}

type wanLine struct {
	*netem.Link
	ends  [2]string
	delay time.Duration
}

// NewWAN makes the namespaces, without any lines.
func NewWAN(t *testing.T, names ...string) *WAN {
	t.Helper()
	w := &WAN{Network: New(t, names...), names: names}
	for _, name := range names {
		for _, address := range w.Public(name) {
			run(t, "ip", "-n", w.space(name), "address", "add", address+"/32", "dev", "lo")
		}
	}
	return w
}

// Public returns a site's two public addresses. The second is for a standby gateway.
func (w *WAN) Public(name string) [2]string {
	subnet := fmt.Sprint("10.215.", slices.Index(w.names, name))
	return [2]string{subnet + ".1", subnet + ".2"}
}

// Enter returns the command that puts a process into a site. Unlike "ip netns exec", it keeps the mounts shared.
func (w *WAN) Enter(name string) []string {
	return []string{"nsenter", "--net=/var/run/netns/" + w.space(name)}
}

// Connect lays a line with a round trip between two sites. It goes with the test.
func (w *WAN) Connect(a, b string, trip time.Duration) {
	w.t.Helper()
	ofA := w.Public(a)
	ofB := w.Public(b)
	ends := [2]netem.End{{Space: w.space(a), Address: ofA[0]}, {Space: w.space(b), Address: ofB[0]}}
	line := wanLine{w.open(netem.Config{Ends: ends, MTU: wanMTU}), [2]string{a, b}, trip / 2}
	run(w.t, "ip", "-n", w.space(a), "route", "add", ofB[1], "via", ofB[0])
	run(w.t, "ip", "-n", w.space(b), "route", "add", ofA[1], "via", ofA[0])
	line.lose(0)
	w.lines = append(w.lines, line)
}

func (l wanLine) lose(share float64) {
	each := netem.Conditions{Delay: l.delay, Loss: share}
	l.Set(each, each)
}

// Isolate drops all packets on a site's lines until heal is called.
func (w *WAN) Isolate(name string) (heal func()) {
	set := func(loss float64) {
		for _, l := range w.lines {
			if slices.Contains(l.ends[:], name) {
				l.lose(loss)
			}
		}
	}
	set(1)
	return func() { set(0) }
}
