// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedMetrics(t *testing.T) {
	t.Parallel()
	var lines []string
	for _, f := range families() {
		lines = append(lines, f.name)
		for label := range strings.FieldsSeq(f.labels) {
			lines = append(lines, f.name+"{"+label+"}")
		}
	}
	releasedapi.Keeps(t, "metrics", lines)
}
