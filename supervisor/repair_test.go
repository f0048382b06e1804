// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestFilesAreRepairedWhenAWorkerKeepsDying(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, nil)
	sup, _ := site.start(func(cfg *Config) {
		patient(cfg)
		cfg.Slot.QuickDeath = time.Hour
	})
	site.Nimbus.submit(topology, nil)
	site.assign(sup.ID(), topology, site.plan.Ports[0])
	site.push(sup)
	_, pid := site.oneWorker(true)
	resource := filepath.Join(site.layout().Topology(topology), "resources", "hello.txt")
	site.ok(os.Remove(resource))
	for range 2 {
		site.ok(testbed.Kill(pid))
		_, pid = site.oneWorker(true, pid)
	}
	if got, err := os.ReadFile(resource); string(got) != "hello" {
		t.Errorf("the third worker finds %q: %v", got, err)
	}
}
