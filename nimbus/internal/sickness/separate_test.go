// SPDX-License-Identifier: Apache-2.0

package sickness_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/sickness"
)

// moves repeats the links each second for a while, and returns when which topology was moved off which host.
func moves(r *sickness.Separator, from, length int64, links ...sickness.Link) (all []string) {
	for second := range length {
		now := time.Unix(from+second, 0)
		for _, s := range r.Assess(links, 5*time.Second, now) {
			if s.Moved.Equal(now) {
				all = append(all, fmt.Sprint(second, " ", s.Topology, " ", s.Leaves))
			}
		}
	}
	return all
}

func TestWorkersLeaveTheHostWithTheMostStuckLinks(t *testing.T) {
	t.Parallel()
	got := moves(new(sickness.Separator), 1000, 1,
		sickness.Link{Topology: "t", From: "a", To: "z", Wait: 8 * time.Second},
		sickness.Link{Topology: "u", From: "z", To: "b", Wait: 8 * time.Second},
		sickness.Link{Topology: "brief", From: "c", To: "d", Wait: 6 * time.Second})
	if want := []string{"0 t z", "0 u z"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRepeatedMovesBackOff(t *testing.T) {
	t.Parallel()
	var r sickness.Separator
	stuck := sickness.Link{Topology: "t", From: "a", To: "b", Wait: 8 * time.Second}
	want := []string{"0 t a", "5 t a", "65 t a", "185 t a", "425 t a"}
	if got := moves(&r, 1000, 500, stuck); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := moves(&r, 1570, 1, stuck); len(got) != 1 {
		t.Errorf("a new fault leads to the moves %v", got)
	}
	if left := r.Assess(nil, 5*time.Second, time.Unix(2000, 0)); len(left) > 0 {
		t.Errorf("much later, there is %+v", left)
	}
}

func TestALoadingPrimaryLeavesAtOnce(t *testing.T) {
	t.Parallel()
	got := moves(new(sickness.Separator), 1000, 1, sickness.Link{Topology: "t", From: "z", To: "a", BlocksLoad: true})
	if want := []string{"0 t z"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
