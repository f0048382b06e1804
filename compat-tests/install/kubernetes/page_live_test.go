// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows docs/operate/kubernetes.md under load.

package kubernetes

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// values run a JAR with field state, a Go topology and a dataflow on a machine with two cores. The page's own list only shows the form.
const values = `
image: ` + image + `
secureSecret: gust-secure
drpc: {enabled: true}
supervisor: {stateMemory: 512Mi, resources: {requests: {cpu: 10m, memory: 128Mi}}}
config:
  worker.childopts: -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
  gust.worker.cds.enabled: false
  gust.update.healthy.secs: 3
  topology.spout.wait.progressive.level3.sleep.millis: 10
  topology.bolt.wait.progressive.level3.sleep.millis: 10
  topology.bolt.wait.progressive.level2.count: 1
topologies:
  - name: jar
    image: localhost/topologies:latest
    path: /app/topologies.jar
    mainClass: org.gust.compat.ReportedIds
    args: [jar, ` + reportHost + `, "` + reportPort + `"]
    config: {gust.state.fields: auto, topology.workers: 2}
  - {name: sequence, image: "localhost/topologies:latest", path: /app/sequence, config: {topology.workers: 2}}
  - {name: ids, image: "localhost/topologies:latest", path: /app/ids, config: {test.reports: "` + reportHost + ":" + reportPort + `"%s}}
`

// page holds the page's blocks of commands that have not been run yet.
type page struct {
	t      *testing.T
	blocks []string
}

func readPage(t *testing.T) *page {
	t.Helper()
	text, err := os.ReadFile("../../../docs/operate/kubernetes.md")
	check(t, err)
	p := &page{t: t}
	for _, block := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(string(text), -1) {
		p.blocks = append(p.blocks, block[1])
	}
	t.Cleanup(func() {
		if len(p.blocks) > 0 && !t.Failed() {
			t.Errorf("no test runs these commands of the page:\n%s", strings.Join(p.blocks, "\n"))
		}
	})
	return p
}

func (p *page) take(text string) string {
	p.t.Helper()
	i := slices.IndexFunc(p.blocks, func(block string) bool { return strings.Contains(block, text) })
	if i < 0 {
		p.t.Fatalf("the page has no block with %q", text)
	}
	block := p.blocks[i]
	p.blocks = slices.Delete(p.blocks, i, i+1)
	return block
}

func TestTheChartKeepsStateThroughAllThatThePageDoes(t *testing.T) {
	p := readPage(t)
	c := newCluster(t)
	c.restrict()
	p.take("docker build") // scripts/kubernetes/images has built the same Dockerfile with Buildah.
	install := p.take("helm install")
	uninstall := p.take("helm uninstall")
	helmTest := p.take("helm test")

	c.write("values.yaml", "image: "+image)
	c.run(install)
	c.run(helmTest)
	c.run(uninstall)
	c.run("kubectl wait --for delete --timeout 40s pods -l app.kubernetes.io/name=gust")

	r := c.listen()
	c.run(p.take("gust secure init"))
	c.write("values.yaml", fmt.Sprintf(values, ""))
	c.submitAsTheNotesSay(c.run(install))
	r.goOn("the start", "jar", "ids", "sequence")
	started := len(r.of("sequence"))
	gust := "kubectl exec -c nimbus gust-nimbus-0 -- gust"
	unharmed := func(after string) {
		t.Helper()
		r.goOn(after, "jar", "ids", "sequence")
		r.expectKept(after, gust, "jar", "ids")
		r.expectExact(after, started)
	}
	unharmed("the install")

	upgrade := p.take("helm upgrade")
	c.write("values.yaml", fmt.Sprintf(values, ", test.version: 2"))
	c.run(upgrade)
	if text := c.run(gust + " history ids; " + gust + " history jar"); !regexp.MustCompile(`(?s)2 \(current\).*1 \(current\)`).MatchString(text) {
		t.Errorf("the upgrade must update only the topology that has changed:\n%s", text)
	}
	unharmed("an upgrade")
	c.write("values.yaml", fmt.Sprintf(values, `, test.broken: true`))
	if text, err := c.try(upgrade); err == nil {
		t.Errorf("an upgrade to a broken version has succeeded:\n%s", text)
	}
	c.write("values.yaml", fmt.Sprintf(values, ", test.version: 2"))
	unharmed("an upgrade that is rolled back")

	c.run(p.take("rollout restart"))
	unharmed("a rolling restart")
	c.run("kubectl rollout restart statefulset/gust-nimbus statefulset/gust-zookeeper; kubectl rollout status statefulset/gust-nimbus")
	unharmed("a restart of Nimbus and ZooKeeper")
	for _, supervisors := range []int{5, 3} {
		c.run(fmt.Sprint(strings.TrimSpace(upgrade), " --set supervisor.replicas=", supervisors))
		c.run(fmt.Sprint("kubectl wait --for delete --timeout 5m pod/gust-supervisor-", supervisors))
		unharmed(fmt.Sprint("scaling to ", supervisors))
	}
	drain := p.take("kubectl drain")
	for _, node := range []string{"n1", "n2", "n3"} {
		c.run(strings.ReplaceAll(drain, "node1", node))
		c.run("kubectl rollout status statefulset/gust-supervisor; kubectl rollout status statefulset/gust-nimbus")
		unharmed("the drain of " + node)
	}

	node := c.busyNodeWithoutZooKeeper()
	if c.nodeOf("gust-nimbus-0") == node {
		gust = strings.Replace(gust, "nimbus-0", "nimbus-1", 1)
	}
	c.run("ip link set " + node + " down")
	t.Cleanup(func() { c.run("ip link set " + node + " up") })
	unharmed("the loss of " + node)
}

func (c *cluster) submitAsTheNotesSay(notes string) {
	c.t.Helper()
	commands := strings.Join(regexp.MustCompile(`kubectl .*app\.jar.*`).FindAllString(notes, -1), "\n")
	c.run("gust demo --save-jar app.jar\n" + strings.Replace(commands, "com.example.WordCount words", "io.github.guststream.demo.WordCount words /tmp/words", 1))
	c.run("kubectl exec -c nimbus gust-nimbus-0 -- storm kill -w 0 words")
}

func (c *cluster) nodeOf(pod string) string {
	return c.run("kubectl get pod -o 'jsonpath={.spec.nodeName}' " + pod)
}

// busyNodeWithoutZooKeeper returns a node that has a supervisor with a worker, and at most one Nimbus. gust's ZooKeeper has no standby.
func (c *cluster) busyNodeWithoutZooKeeper() string {
	c.t.Helper()
	spared := []string{c.nodeOf("gust-zookeeper-0")}
	if first := c.nodeOf("gust-nimbus-0"); first == c.nodeOf("gust-nimbus-1") {
		spared = append(spared, first)
	}
	for i := range 3 {
		pod := fmt.Sprint("gust-supervisor-", i)
		_, idle := c.try("kubectl exec -c supervisor " + pod + " -- sh -c 'ls /data/workers/*'")
		if node := c.nodeOf(pod); idle == nil && !slices.Contains(spared, node) {
			return node
		}
	}
	c.t.Fatalf("no node can be switched off\n%s", c.describe())
	return ""
}
