// SPDX-License-Identifier: Apache-2.0

// This file tests the fate of packets; compat-tests/e2e/federation sends real ones.

package netem

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// arrivals offers 10,000 packets at 10 Mbit/s, which takes ten seconds.
func arrivals(seed uint64, c Conditions) (all []time.Duration) {
	l, began := line{Conditions: c, dice: rand.New(rand.NewPCG(seed, 0))}, time.Now()
	for i := range time.Duration(10_000) {
		if due, arrives := l.admit(began.Add(i*time.Millisecond), 1250); arrives {
			all = append(all, due.Sub(began))
		}
	}
	return all
}

func TestTheSeedDecidesWhatIsLost(t *testing.T) {
	lossy := Conditions{Loss: 0.05}
	got := arrivals(1, lossy)
	if len(got) < 9400 || len(got) > 9600 || !slices.Equal(got, arrivals(1, lossy)) || slices.Equal(got, arrivals(2, lossy)) {
		t.Errorf("%d packets arrive, or the seed does not decide which", len(got))
	}
	if n := len(arrivals(1, Conditions{Loss: 1})); n > 0 {
		t.Errorf("%d packets pass a cut", n)
	}
}

func TestASlowLineDropsWhatItCannotQueue(t *testing.T) {
	got := arrivals(1, Conditions{Delay: time.Second, Rate: 1e6})
	for i, due := range got {
		if want := time.Second + time.Duration(i+1)*10*time.Millisecond; due != want {
			t.Fatalf("packet %d arrives after %v, want %v", i, due, want)
		}
	}
	if len(got) != 1005 {
		t.Errorf("%d packets arrive", len(got))
	}
}
