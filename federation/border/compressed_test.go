// SPDX-License-Identifier: Apache-2.0

// This file tests the tuples that workers of Storm 3 have compressed.

package border

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/format/zstdframe/zstdtest"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestCompressedTuplesCrossTheBorder(t *testing.T) {
	topology := words()
	topology.Plan.MaxExpanded = 2000
	eu, us := runEU(t, t.TempDir(), topology), inUS()
	eu.far.Store(us)
	send := func(number uint32, padding int) {
		c := wireTuple{task: 3, source: 4, stream: 2, values: binary.BigEndian.AppendUint32(make([]byte, 1000), number)}
		packed := zstdtest.Frame(c.appendFrame(nil, 1, 1)[frameHead:], padding)
		testbed.Must(t, write(eu.conn, append(binary.BigEndian.AppendUint32([]byte{0, 3}, uint32(len(packed))), packed...)))
	}
	eu.emit(t, 3, 6, 7)
	send(7, 0)
	if got := arrived(t, us, 2); !slices.Equal(got, []int{6, 7}) {
		t.Errorf("tuples %v arrived, want 6 and 7", got)
	}
	send(8, 1000)
	if _, err := io.Copy(io.Discard, eu.conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("a tuple beyond the limit did not end the connection")
	}
}
