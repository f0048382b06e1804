// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
)

func TestSmallPartsOfATailAreJoinedInTheirOrder(t *testing.T) {
	t.Parallel()
	put := func(key string, size int) []byte {
		var b stateapi.Batch
		b.Put([]byte(key), make([]byte, size))
		return b.Bytes()
	}
	var file []byte
	var tail []part
	bodies := [][]byte{put("a", 1), put("b", 1), {clearPart}, put("c", 1), put("d", chunk), put("e", chunk/2), put("f", chunk/2), put("g", 1)}
	for _, body := range bodies {
		tail = append(tail, part{File: "tail", Offset: len(file), Size: len(body), Sum: sum(body)})
		file = append(file, body...)
	}
	k := NewReplicaHost(t.TempDir(), zap.NewNop())
	if err := os.WriteFile(filepath.Join(k.dir, "tail"), file, 0o600); err != nil {
		t.Fatal(err)
	}
	var got []string
	err := k.readTail(tail, func(body []byte) error {
		if isClear(body) {
			got = append(got, "clear")
			return nil
		}
		got = append(got, "")
		return stateapi.Operations(body, func(_ byte, key, _ []byte) error {
			got[len(got)-1] += string(key)
			return nil
		})
	})
	if want := "[ab clear c d ef g]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("%v, %v; want %s", got, err, want)
	}
}
