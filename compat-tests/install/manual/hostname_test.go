// SPDX-License-Identifier: Apache-2.0

// This file checks the name under which a Nimbus without storm.local.hostname is known.

package manual

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestNimbusAdvertisesItsCanonicalName(t *testing.T) {
	u := newUser(t, nobody)
	u.write("hosts", []byte("127.0.0.1 localhost\n127.0.1.1 node7.example.test node7\n"))
	u.under = []string{"unshare", "--uts", "--mount", "sh", "-ec", `echo node7 > /proc/sys/kernel/hostname; mount --bind hosts /etc/hosts; exec "$@"`, "sh"}
	ports, err := testbed.Ports(2)
	testbed.Must(t, err)
	u.write("gust.yaml", fmt.Appendf(nil, "storm.zookeeper.port: %d\nnimbus.thrift.port: %d\ngust.trusted.networks: [127.0.0.1]\n", ports[0], ports[1]))
	u.daemon("gust zookeeper --config gust.yaml")
	u.daemon("gust nimbus --config gust.yaml")
	u.awaitOutput("storm list --config gust.yaml", "No topologies")

	conn, err := rpc.Dial(t.Context(), fmt.Sprint("127.0.0.1:", ports[1]), rpc.ClientConfig{ConnectTimeout: patience, CallTimeout: patience})
	testbed.Must(t, err)
	defer func() { testbed.Must(t, conn.Close()) }()
	leader, err := storm.NewNimbusClient(conn).GetLeader(t.Context())
	testbed.Must(t, err)
	if leader.Host != "node7.example.test" {
		t.Errorf("Nimbus calls itself %s", leader.Host)
	}
}
