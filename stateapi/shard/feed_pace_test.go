// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// The reader handles 4 MB a second, and the client writes as fast as it may.
func TestAClientSlowsDownToThePaceOfAFeed(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s := start(t, folders(t))
	defer s.end(t)
	session := s.session(t, "paced").Session
	feed, _, _, err := s.Feed(definition("paced").Name, "target")
	if err != nil {
		t.Fatal(err)
	}
	defer feed.Close()
	feed.Pace()
	var batch stateapi.Batch
	batch.Put([]byte("key"), make([]byte, 100<<10))
	stop := make(chan struct{})
	ended := make(chan error, 1)
	go func() {
		var err error
		for open := true; open && err == nil; {
			select {
			case <-stop:
				open = false
			default:
				_, err = s.Write(t.Context(), session, batch.Bytes())
			}
		}
		ended <- err
	}()
	// The first take may be short by chance. A migration can switch after any later one that is.
	for takes := 0; ; takes++ {
		<-feed.More()
		tail, err := feed.Take(t.Context(), false)
		bytes := len(tail.Changes) * len(batch.Bytes())
		if err != nil || bytes > 2*maxWindow {
			t.Errorf("take %d has %d bytes: %v", takes, bytes, err)
			break
		}
		if takes > 3 && bytes <= 1<<20 {
			break
		}
		if err := clock.Wait(t.Context(), promptTake+time.Duration(bytes)*time.Second/(4<<20)); err != nil {
			t.Fatal(err)
		}
	}
	close(stop)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
