// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file checks that commits survive the loss of machines.

package state

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

func TestCopiesOutliveEverybody(t *testing.T) {
	names := []string{"one", "two", "three"}
	w := &writer{machines: newMachines(t, names...), truth: map[string]string{}}
	w.open("one")
	w.commit()
	w.whole()
	for range 6 { // somebody dies while there are commits, and comes back with his disk
		victim := append([]string{gustcluster.Nimbus}, names...)[rand.IntN(4)]
		t.Logf("%s dies after txid %d", victim, w.txid)
		moment := time.Duration(rand.IntN(20)) * time.Millisecond // anywhere in a commit
		back := make(chan error, 1)
		go func() {
			time.Sleep(moment) //nolint:forbidigo // it picks a random moment and waits for no condition
			w.site.Daemon(victim).Kill()
			if victim == gustcluster.Nimbus {
				back <- nil
				return
			}
			_, err := w.site.Launch(victim)
			back <- err
		}()
		for range 20 {
			w.commit()
		}
		w.must(<-back)
		if victim == gustcluster.Nimbus { // commits need none
			w.must(w.site.StartDaemon(w.ctx, victim))
		}
	}
	w.check()
	const fetched = "state was recovered from its replicas"
	if log, err := os.ReadFile(w.site.Daemon("one").Log); err != nil || strings.Contains(string(log), fetched) {
		t.Errorf("the loss of a process had something fetched: %v\n%s", err, log)
	}
	for i, next := range []string{"two", "three"} {
		w.whole()
		w.commit()
		w.lose(names[i])
		w.open(next)
		w.await("the fetch to be logged", func() bool { return strings.Contains(w.site.Daemon(next).Output(), fetched) })
		w.check()
		w.commit()
	}
	// Nobody is left who could have copies. The state is lost with the last machine until people accept that.
	w.lose("three")
	w.must(w.site.StartDaemon(w.ctx, "one"))
	opened := make(chan struct{})
	go func() {
		defer close(opened)
		w.open("one")
	}()
	w.await("the loss to be told", func() bool { return strings.Contains(w.gust("state", "ls"), "lost with ") })
	select {
	case <-opened:
		t.Fatal("a lost state is open")
	default:
	}
	if said := w.gust("state", "rm", "alone", "--lost"); !strings.Contains(said, "gave up the states of 1 tasks") {
		t.Error(said)
	}
	<-opened
	if _, there, err := w.state.Get(nil, []byte("1")); there || err != nil {
		t.Errorf("a state that was given up has keys: %t, %v", there, err)
	}
}
