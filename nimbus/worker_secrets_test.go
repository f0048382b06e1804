// SPDX-License-Identifier: Apache-2.0

package nimbus

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestWorkersGetCredentialsThatWork(t *testing.T) {
	t.Parallel()
	const scheme, payload = config.StormZookeeperTopologyAuthScheme, config.StormZookeeperTopologyAuthPayload
	save := func(nimbus, submitted config.Conf) config.Conf {
		saved, err := savedConf(nimbus, submitted, &storm.StormTopology{}, submission{id: "wc-1-2", name: "wc"})
		if err != nil {
			t.Fatal(err)
		}
		return saved
	}
	submitted := config.Conf{scheme: "digest", payload: "topology:own"}
	login := config.Conf{config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame"}
	got := save(login, submitted)
	if got[scheme] != "digest" || got[payload] != "topology:own" || got[config.StormZookeeperSuperACL] != "digest:daemons:tD7Mhs8sumTKcZCZVbMnuPMHlwo=" {
		t.Errorf("with a ZooKeeper login the workers get %v", got)
	}
	if strings.Contains(fmt.Sprint(got), "sesame") {
		t.Errorf("the workers get the daemons' login: %v", got)
	}
	if a, b := save(login, nil), save(login, nil); a[scheme] != "digest" || a[payload] == b[payload] {
		t.Errorf("two topologies that bring no login get %v and %v", a[payload], b[payload])
	}
	sasl := config.Conf{config.NimbusChildopts: "-Djava.security.auth.login.config=/etc/jaas.conf", config.StormZookeeperSuperACL: "sasl:storm"}
	if got := save(sasl, submitted); got[payload] != "topology:own" || got[config.StormZookeeperSuperACL] != "sasl:storm" {
		t.Errorf("with a SASL login the workers get %v", got)
	}
	netty := config.Conf{config.StormMessagingNettyAuthentication: true}
	if got := save(netty, submitted); got.Has(scheme) || got[payload] != "topology:own" {
		t.Errorf("with Netty authentication the workers get %v", got)
	}
	if a, b := save(nil, netty), save(nil, netty); !a.Has(payload) || a[payload] == b[payload] {
		t.Errorf("two topologies that bring no secret get %v and %v", a[payload], b[payload])
	}
}
