// SPDX-License-Identifier: Apache-2.0

// This file tests connections through relays.

package sites

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestTheShortestLiveRelayPathIsTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "az ab bz ac cd dz", nil)
		w.openVia(t, "az")
		for _, step := range [][3]string{{"az", "abz", "zba"}, {"bz", "acdz", "zdca"}, {"bz", "abz", "zba"}, {"az", "az", "za"}} {
			cut := &w.lines[step[0]].cut
			cut.Store(!cut.Load())
			<-time.After(Patience + 5*time.Second)
			w.openVia(t, step[1])
			w.openVia(t, step[2])
		}
	})
}

func (w world) refuses(t *testing.T, from, next, sites, want string) {
	t.Helper()
	_, err := w.sites[from].Open(t.Context(), next, relayKind, strings.Split(sites, ""), new(any))
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("path %s: %v, want %q", sites, err, want)
	}
}

func TestRelayPathsAreBoundedAndChecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab bc cd de ef", nil)
		w.openVia(t, "abcde")
		if w.status("a", "f").Up {
			t.Error("a reaches f through four relays")
		}
		w.refuses(t, "a", "b", "abcdef", "at most 3")
		w.refuses(t, "a", "e", "aef", "e does not relay from site a") // Nested paths would evade the limit.
		w.refuses(t, "a", "b", "abf", "b does not relay to site f")
		w.refuses(t, "a", "b", "abab", "twice")
		w.refuses(t, "a", "b", "dbc", "does not lead")
		w.refuses(t, "a", "b", "", "does not lead")
		w.refuses(t, "b", "c", "xbc", "x is not a peer")

		b := w.sites["b"]
		stream, err := b.openLeg(t.Context(), "c", relayPath{"a", "b", "c"})
		testbed.Must(t, err)
		if _, err := tls.Client(stream, b.identity().clientConfig("c")).Read([]byte{0}); err == nil {
			t.Error("a relay got in under another's name")
		}
		for range maxAdvertised {
			_, _ = w.sites["a"].openLeg(t.Context(), "b", relayPath{"a", "b", "c"})
		}
		w.refuses(t, "a", "b", "abc", "already")
		w.openVia(t, "cba")
	})
}

func TestEachHopNeedsItsGrant(t *testing.T) {
	for _, without := range []string{"ba", "bc", "cb"} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "ab bc", func(site string, p *Peer) {
				if site+p.Name == without {
					p.Grants = nil
				}
			})
			if w.status("a", "c").Up || w.status("c", "a").Up {
				t.Errorf("a and c are joined without the grant %s", without)
			}
			w.refuses(t, "a", "b", "abc", "site "+without[:1]+" does not relay")
		})
	}
}
