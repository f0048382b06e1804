// SPDX-License-Identifier: Apache-2.0

package blobsync

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestLargeDownloadsDelayNoOtherBlob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var wakes, starts atomic.Int32
		d := newDownloads(func() { wakes.Add(1) })
		defer d.stop()
		broken := errors.New("broken")
		var jobs []job
		for i := range fetchers {
			jobs = append(jobs, job{key: fmt.Sprint("large ", i), large: true, fetch: func(ctx context.Context) error {
				starts.Add(1)
				select {
				case <-time.After(time.Hour):
					return broken
				case <-ctx.Done():
					return ctx.Err()
				}
			}})
		}
		began := time.Now()
		fetched := false
		later := job{key: "later", fetch: func(context.Context) error {
			fetched = true
			return nil
		}}
		err := errors.Join(d.run(t.Context(), jobs), d.run(t.Context(), append(jobs, later)))
		if err != nil || !fetched || time.Since(began) > downloadWait || starts.Load() != fetchers {
			t.Fatalf("after %v and %d starts, the later blob is fetched: %t, %v", time.Since(began), starts.Load(), fetched, err)
		}
		<-time.After(2 * time.Hour)
		if err := d.run(t.Context(), jobs); !errors.Is(err, broken) || wakes.Load() != fetchers {
			t.Errorf("after the large downloads: %d wakes, %v", wakes.Load(), err)
		}
		d.interrupt()
		synctest.Wait()
		if err := d.run(t.Context(), nil); err != nil || len(d.active) > 0 {
			t.Errorf("after an interruption, %d are active: %v", len(d.active), err)
		}
	})
}

func TestASlowHolderGetsMoreTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reading = 100 * time.Second
		var p patience
		for range 3 {
			err := p.try("key", callTimeout, func(timeout time.Duration) error {
				<-time.After(min(timeout, reading))
				if timeout < reading {
					return context.DeadlineExceeded
				}
				return nil
			})
			if err == nil {
				return
			}
		}
		t.Error("the blob is never fetched")
	})
}
