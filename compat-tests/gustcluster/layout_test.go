// SPDX-License-Identifier: Apache-2.0

// This file tests what needs no cluster.

package gustcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"go.yaml.in/yaml/v3"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestDaemonsOfOneHostShareAConf(t *testing.T) {
	t.Parallel()
	o := oneHost(t.TempDir(), []string{"topology.workers: 2", "nimbus.seeds: [replaced]"})
	o.Home, o.Binary = "unused", "unused"
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(s.ClientConf(), "storm.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var conf map[string]any
	if err := yaml.Unmarshal(text, &conf); err != nil {
		t.Fatalf("storm.yaml: %v\n%s", err, text)
	}
	if conf["topology.workers"] != 2 || conf["nimbus.thrift.port"] != s.NimbusPort || conf["storm.local.dir"] != s.LocalDir(Nimbus) ||
		conf["supervisor.thrift.port"] != s.Port(Supervisor) || fmt.Sprint(conf["nimbus.seeds"]) != "[replaced]" {
		t.Errorf("storm.yaml: %v", conf)
	}
	ports := append([]int{s.NimbusPort, s.Port(Supervisor), s.ZooKeeperPort}, s.SlotPorts(Supervisor)...)
	slices.Sort(ports)
	if len(slices.Compact(ports)) != 3+s.Slots {
		t.Errorf("ports are not all different: %v", ports)
	}
}
