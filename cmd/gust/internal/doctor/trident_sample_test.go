// SPDX-License-Identifier: Apache-2.0

// This file tests which storm.yaml of a Storm home counts as that of an earlier cluster.

package doctor

import (
	"errors"
	"os"
	"testing"

	"github.com/gust-stream/gust/config"
)

func TestThePackagesSampleIsNoEarlierCluster(t *testing.T) {
	sample, err := os.ReadFile("../../../../packaging/storm.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{string(sample): 0, "storm.zookeeper.servers: [localhost]": 1} {
		home := t.TempDir()
		if err := errors.Join(os.Mkdir(home+"/conf", 0o700), os.WriteFile(home+"/conf/storm.yaml", []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		in := Input{Conf: config.Conf{config.StormZookeeperServers: []any{"nimbus1"}}}
		in.Sources.StormHome = home
		if got := checkTridentRoot(in); len(got) != want {
			t.Errorf("%.40q gives %+v", text, got)
		}
	}
}
