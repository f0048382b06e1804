// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestAWorkerNeedsNoHeartbeatsWhileItsDiskIsFull(t *testing.T) {
	testbed.Long(t)
	dir := filepath.Join(t.TempDir(), "disk")
	testbed.SmallDisk(t, dir, "8m")
	now := time.Now()
	filler := testbed.Fill(t, dir)
	if why := obstacle(dir, now.Add(-time.Minute), now); !strings.Contains(why, "disk is full") {
		t.Errorf("on a full disk, the obstacle is %q", why)
	}
	if err := os.Remove(filler); err != nil {
		t.Fatal(err)
	}
	if why := obstacle(dir, now.Add(-time.Minute), now); why != "" {
		t.Errorf("with room, the obstacle is %q", why)
	}
}
