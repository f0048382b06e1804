// SPDX-License-Identifier: Apache-2.0

package measure

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/bench/report"
)

func TestPlotsOfWhatWasMeasured(t *testing.T) {
	t.Parallel()
	dir, r := filepath.Join(t.TempDir(), "new"), Run{Samples: report.Samples{}}
	if err := r.WritePlots(dir); err == nil {
		t.Error("nothing is plotted without a word")
	}
	r.Samples.AddTime("recovery 1", 22500*time.Millisecond)
	r.Samples.AddTime("recovery 8", 3100*time.Millisecond)
	for want := 1; want <= 2; want++ {
		if err := r.WritePlots(dir); err != nil {
			t.Fatal(err)
		}
		if files, err := os.ReadDir(dir); len(files) != want {
			t.Errorf("want %d plots: %v, %v", want, files, err)
		}
		r.Curves = []report.Curve{{Name: "gust", Points: [][2]float64{{1, 20}, {2, 21}}}}
	}
	var svg struct {
		Texts []string `xml:"text"`
	}
	text, err := os.ReadFile(filepath.Join(dir, "state-recovery.svg"))
	if err == nil {
		err = xml.Unmarshal(text, &svg)
	}
	if err != nil || !slices.Contains(svg.Texts, "22.5") || !slices.Contains(svg.Texts, "3.1") {
		t.Errorf("the plot says %q: %v", svg.Texts, err)
	}
}
