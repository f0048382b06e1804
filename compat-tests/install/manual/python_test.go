// SPDX-License-Identifier: Apache-2.0

// This file follows docs/develop/python.md.

package manual

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// writeShownFiles puts the source files that a page shows into a directory of the user.
func (u *user) writeShownFiles(page, dir string) {
	u.t.Helper()
	shown := regexp.MustCompile("(?s)`([a-z_/]+\\.(?:py|yaml|go))`:\n```[a-z]+\n(.*?)```\n")
	for _, file := range shown.FindAllSubmatch(checkout(u.t, page), -1) {
		u.write(dir+"/"+string(file[1]), file[2])
	}
}

// writeTutorial gives the user the topology of the Python page.
func (u *user) writeTutorial() {
	u.t.Helper()
	u.writeShownFiles("docs/develop/python.md", ".")
	files, err := filepath.Glob("../../../python/gust*/*.py")
	testbed.Must(u.t, err)
	for _, file := range files {
		u.write("resources/"+strings.TrimPrefix(file, "../../../python/"), read(u.t, file))
	}
}

func TestRunAsAnOrdinaryUser(t *testing.T) {
	u := newUser(t, nobody)
	u.writeTutorial()
	u.env = append(u.env, "TMPDIR="+u.path("tmp"))
	u.write("tmp/other", nil)
	u.run("gust run words.yaml --for 1s") // its status is 3 if a component had an error
	if left := u.run("ls tmp"); left != "other\n" {
		t.Errorf("the temporary directory has %q", left)
	}
}

// The daemons run as in a container: under a uid without a name, without Java, and on IPv6 only.
func TestSubmitToDaemonsOfANamelessUserOnIPv6(t *testing.T) {
	u := newUser(t, nameless)
	u.writeTutorial()
	ports, err := testbed.Ports(5)
	testbed.Must(t, err)
	u.write("gust.yaml", fmt.Appendf(nil, `storm.local.hostname: "::1"
nimbus.seeds: ["::1"]
storm.zookeeper.servers: ["::1"]
storm.zookeeper.port: %d
nimbus.thrift.port: %d
supervisor.thrift.port: %d
supervisor.slots.ports: [%d]
gust.state.peers.port: %d
gust.state.dir: %s
executor.metrics.frequency.secs: 1
topology.metrics.reporters: [{class: org.apache.storm.metrics2.reporters.JmxStormReporter}]
`, ports[0], ports[1], ports[2], ports[3], ports[4], u.path("state")))
	for _, daemon := range []string{"zookeeper", "nimbus", "supervisor"} {
		u.daemon("gust " + daemon + " --config gust.yaml --bind ::1")
	}
	u.awaitOutput("gust top --json --config gust.yaml", `"supervisors": 1`)
	u.run("gust submit words.yaml --config gust.yaml -c topology.max.spout.pending=1")
	u.awaitOutput("gust topology words --json --config gust.yaml", `"acked": [1-9]`)
	// Without Java the reporter cannot run. The topology does, and its owner is told.
	u.awaitOutput("gust topology words --config gust.yaml", `do not support topology.metrics.reporters`)
}
