// SPDX-License-Identifier: Apache-2.0

// This file measures how soon the web page shows in a browser that has never seen it.

package measure

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

func paintRows() []report.Row {
	return []report.Row{
		{ID: "page-paint", Title: "first contentful paint of the web page, cold", Gust: "page-paint", Unit: report.Seconds, Factor: 0.3, Target: "at most 300 ms"},
		{ID: "page-filled", Title: "the same until it shows the cluster", Gust: "page-filled", Unit: report.Seconds},
		{ID: "page-bytes", Title: "what is transferred for it", Gust: "page-bytes", Unit: report.Bytes, Factor: 150_000, Target: "under 150 kB"},
	}
}

// measurePaint has ui/web/test/paint.js visit the front page of an empty cluster.
func (r *Run) measurePaint(ctx context.Context) error {
	if r.skips(rig.Three) || !r.wantsAny("page-paint", "page-filled", "page-bytes") {
		return nil
	}
	return r.with(ctx, rig.Three, alone(), func(c *rig.Cluster) error {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		api, err := c.StartUI(ctx)
		if err != nil {
			return err
		}
		visit := exec.CommandContext(ctx, "node", filepath.Join(r.Site.Root, "ui/web/test/paint.js"), strings.TrimSuffix(api, "api/v1/"))
		visit.Stderr = os.Stderr
		out, err := visit.Output()
		if err != nil {
			return fmt.Errorf("visit the page (make ui-modules installs what that needs): %w", err)
		}
		var visits []struct{ Paint, Filled, Bytes float64 }
		if err := json.Unmarshal(out, &visits); err != nil {
			return fmt.Errorf("read what paint.js printed: %w", err)
		}
		for _, v := range visits {
			r.Samples.Add("page-paint", v.Paint/1000)
			r.Samples.Add("page-filled", v.Filled/1000)
			r.Samples.Add("page-bytes", v.Bytes)
		}
		return nil
	})
}
