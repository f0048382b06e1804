// SPDX-License-Identifier: Apache-2.0

// This file tests the handover of buffers from a standby gateway.

package border

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestBuffersAreDeletedOnlyAfterTheirHandover(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "words")
	former := runEU(t, dir, words())
	former.emit(t, 3, 0, 20)
	often.Until(t, "the tuples to be buffered", func() bool { return former.Flow("us").Sent == 20 })
	former.end()

	lost := errors.New("the answer was lost")
	if err := HandOver(t.Context(), dir, zap.NewNop(), func([][]byte) error { return lost }); !errors.Is(err, lost) {
		t.Fatalf("a failed handover: %v", err)
	}
	active, us := runEU(t, t.TempDir(), words()), inUS()
	if active.Adopt(t.Context(), [][]byte{{0xff}}) == nil {
		t.Error("a malformed batch was adopted")
	}
	testbed.Must(t, HandOver(t.Context(), dir, zap.NewNop(), func(batches [][]byte) error { return active.Adopt(t.Context(), batches) }))
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the buffers are still there: %v", err)
	}
	active.far.Store(us)
	if numbers := arrived(t, us, 20); len(numbers) != 20 || len(slices.Compact(slices.Sorted(slices.Values(numbers)))) != 20 {
		t.Errorf("arrived: %v", numbers)
	}
}

// FuzzAdopt checks that a batch is either refused, or taken by a Border that goes on adopting.
func FuzzAdopt(f *testing.F) {
	whole := good.appendToBatch(nil)
	for _, c := range []wireTuple{good, {task: 99, source: 4, stream: 2}, {task: 3, source: 1 << 40, stream: 2}, {task: 4, source: 4, stream: 99}} {
		f.Add(c.appendToBatch(nil))
	}
	f.Add(whole[:len(whole)/2])
	f.Add([]byte("\x03\x04\x02\xff\xff\xff\xff\x07"))
	f.Fuzz(func(t *testing.T, batch []byte) {
		active := runEU(t, t.TempDir(), words())
		_ = active.Adopt(t.Context(), [][]byte{batch})
		testbed.Must(t, active.Adopt(t.Context(), [][]byte{whole}))
	})
}
