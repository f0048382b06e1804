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

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kubetest"
)

// restartWhileOneIsDown expects that the last supervisor keeps running until the first is back, and then hands its work over.
const restartWhileOneIsDown = `kubectl cordon n1 n2 n3
	kubectl delete pod gust-supervisor-0
	until ` + inFirstNimbus + ` top --json | grep '"supervisors": 2'; do sleep 1; done
	kubectl logs --follow -c supervisor gust-supervisor-2 >last.log 2>&1 &
	until test -s last.log; do sleep 1; done
	kubectl rollout restart statefulset/gust-supervisor
	until grep -e 'waiting for supervisors that are down' -e 'handed.* over' last.log; do sleep 1; done
	kubectl uncordon n1 n2 n3
	wait
	grep 'waiting for supervisors that are down' last.log
	` + expectHandOver + `
	kubectl rollout status statefulset/gust-supervisor`

// handOverWithCachedAddresses stops a supervisor while the name service of scripts/kubernetes has the old address of each Nimbus for 30 s.
const handOverWithCachedAddresses = `cached=$(dirname "$KUBECONFIG")/dns-cached
	kubectl logs --follow -c supervisor gust-supervisor-0 >last.log 2>&1 &
	touch --date tomorrow "$cached"
	kubectl delete pods gust-nimbus-0 gust-nimbus-1
	leads() { kubectl logs -c nimbus "$1" | grep -P '\tleading\t'; }
	until leads gust-nimbus-0 || leads gust-nimbus-1; do sleep 1; done
	SECONDS=0
	touch "$cached"
	kubectl delete pod gust-supervisor-0
	echo "The supervisor has stopped after $SECONDS s."
	wait
	` + expectHandOver + `
	test $SECONDS -ge 29
	kubectl rollout status statefulset/gust-supervisor`

// expectHandOver reads last.log. The state of a killed topology may stay behind.
const expectHandOver = `grep -e 'everything has been handed over' -e 'keyed states that no task uses' last.log || { tail -n 30 last.log; false; }`

// values run a JAR with field state, a Go topology and a dataflow on a secured site. The page's own list only shows the form.
func values(confOfIDs string) string {
	const site = "config:\n  gust.site.name: eu\n  gust.site.certificate: /secrets/site/eu.crt\n  gust.site.key: /secrets/site/eu.key\n"
	const daemons = "secureSecret: gust-secure\nsupervisorSecret: gust-supervisor\ndrpc: {enabled: true}\ngateway: {enabled: true}\nsecrets: [site]\n"
	topologies := kubetest.Values(megabytes/3+1, confOfIDs, kubetest.Jar, kubetest.Sequence, kubetest.IDs)
	return strings.Replace(topologies, "config:\n", site, 1) + daemons
}

// page holds the page's blocks of commands that have not been run yet.
type page struct {
	t      *testing.T
	blocks []string
}

func readPage(t *testing.T) *page {
	t.Helper()
	text, err := os.ReadFile("../../../docs/operate/kubernetes.md")
	testbed.Must(t, err)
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
	c.run("kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=restricted")
	p.take("docker build") // scripts/kubernetes/images has built the same Dockerfile with Buildah.
	install := p.take("helm install")
	uninstall := p.take("helm uninstall")
	helmTest := p.take("helm test")

	c.must(c.Write("values.yaml", "image: "+kubetest.Image+"\nconfig: {"+kubetest.Trusted+"}"))
	c.run(install)
	c.run(helmTest)
	c.run(uninstall)
	c.run("kubectl wait --for delete --timeout 40s pods -l app.kubernetes.io/name=gust")

	c.watchCopies("gust-nimbus-0", "gust-nimbus-1")
	c.run(p.take("gust secure init"))
	c.run(p.take("gust site init"))
	c.must(c.Write("values.yaml", values("")))
	c.submitAsTheNotesSay(c.run(install))
	gust := "kubectl exec -c nimbus gust-nimbus-0 -- gust"
	unharmed := func(after string) {
		t.Helper()
		c.expectUnharmed(after, gust, kubetest.Jar, kubetest.IDs, kubetest.Sequence)
	}
	unharmed("the install")
	c.awaitGateway(gust)

	upgrade := p.take("helm upgrade")
	c.must(c.Write("values.yaml", values("test.version: 2")))
	c.run(upgrade)
	if text := c.run(gust + " history ids; " + gust + " history jar"); !regexp.MustCompile(`(?s)2 \(current\).*1 \(current\)`).MatchString(text) {
		t.Errorf("the upgrade must update only the topology that has changed:\n%s", text)
	}
	unharmed("an upgrade")
	c.must(c.Write("values.yaml", values("test.broken: true")))
	if text, err := c.Run(t.Context(), upgrade); err == nil {
		t.Errorf("an upgrade to a broken version has succeeded:\n%s", text)
	}
	c.must(c.Write("values.yaml", values("test.version: 2")))
	unharmed("an upgrade that is rolled back")

	c.run(p.take("rollout restart"))
	unharmed("a rolling restart")
	c.run(restartWhileOneIsDown)
	unharmed("a rolling restart while a supervisor is down")
	c.run(handOverWithCachedAddresses)
	unharmed("a hand-over with Nimbus's old addresses in the DNS cache")
	c.run("kubectl rollout restart statefulset/gust-nimbus statefulset/gust-zookeeper; kubectl rollout status statefulset/gust-nimbus")
	unharmed("a restart of Nimbus and ZooKeeper")
	for _, supervisors := range []int{5, 3} {
		c.run(fmt.Sprint(strings.TrimSpace(upgrade), " --set supervisor.replicas=", supervisors))
		c.run(fmt.Sprint("kubectl wait --for delete --timeout 5m pod/gust-supervisor-", supervisors))
		c.awaitWorkersOn(supervisors)
		unharmed(fmt.Sprint("scaling to ", supervisors))
	}
	drain := p.take("kubectl drain")
	for _, node := range []string{"n1", "n2", "n3"} {
		c.run(strings.ReplaceAll(drain, "node1", node))
		c.run("kubectl rollout status statefulset/gust-supervisor; kubectl rollout status statefulset/gust-nimbus")
		unharmed("the drain of " + node)
	}
	c.awaitGateway(gust)

	node, nimbus, err := c.NodeToLose(t.Context())
	c.must(err)
	gust = "kubectl exec -c nimbus " + nimbus + " -- gust"
	c.run("ip link set " + node + " down")
	t.Cleanup(func() { c.run("ip link set " + node + " up") })
	unharmed("the loss of " + node)
}

func TestTheChartKeepsStateThroughTenRollingRestarts(t *testing.T) {
	c := newCluster(t)
	topologies := []string{kubetest.Jar, kubetest.IDs, kubetest.Sequence}
	c.must(c.Write("values.yaml", c.secure()+kubetest.Values(megabytes/3+1, "", topologies...)))
	c.watchCopies("gust-nimbus-0", "gust-nimbus-1")
	c.run("helm install gust packaging/helm/gust --values values.yaml --wait --timeout 7m")
	c.expectUnharmed("the install", inFirstNimbus, topologies...)
	for i := range 10 {
		c.run("kubectl rollout restart statefulset/gust-supervisor; kubectl rollout status statefulset/gust-supervisor")
		c.expectUnharmed(fmt.Sprint("rolling restart ", i+1), inFirstNimbus, topologies...)
	}
}

func (c *cluster) submitAsTheNotesSay(notes string) {
	c.t.Helper()
	commands := strings.Join(regexp.MustCompile(`kubectl .*app\.jar.*`).FindAllString(notes, -1), "\n")
	c.run("gust demo --save-jar app.jar\n" + strings.Replace(commands, "com.example.WordCount words", "io.github.guststream.demo.WordCount words /tmp/words", 1))
	c.run("kubectl exec -c nimbus gust-nimbus-0 -- storm kill -w 0 words")
}

// awaitWorkersOn waits until each of so many supervisors has a worker.
func (c *cluster) awaitWorkersOn(supervisors int) {
	c.t.Helper()
	for i := range supervisors {
		c.run(fmt.Sprintf("until kubectl exec -c supervisor gust-supervisor-%d -- sh -c 'ls /data/workers/*'; do sleep 1; done", i))
	}
}

// awaitGateway waits until Nimbus has a current report of the gateway, which an invitation needs.
func (c *cluster) awaitGateway(gust string) {
	c.t.Helper()
	c.run("until " + gust + " site invite; do sleep 1; done")
}
