// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the chart with an ensemble under load.

package kubernetes

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kubetest"
)

const inFirstNimbus = "kubectl exec -c nimbus gust-nimbus-0 -- gust"

// secure runs the page's commands that create the Secrets, and returns the values that name them.
func (c *cluster) secure() string {
	c.t.Helper()
	c.run(secretCommands(c.t))
	return "secureSecret: gust-secure\nsupervisorSecret: gust-supervisor\n"
}

func (c *cluster) expectUnharmedWithout(node string, topologies ...string) {
	c.t.Helper()
	c.must(c.WhileOff(c.t.Context(), node, func(gust string) error {
		c.expectUnharmed("the loss of "+node, gust, topologies...)
		return nil
	}))
}

func TestARenderedChartFitsARestrictedNamespaceAndOutlivesEachNode(t *testing.T) {
	const user = 1000660000
	c := newCluster(t)
	c.run("kubectl label --overwrite namespace default pod-security.kubernetes.io/enforce=restricted")
	c.run("kubectl create quota gust --hard requests.cpu=4,requests.memory=8Gi")
	// The kubelet applies fsGroup to the volumes of real clusters, but not to these host paths.
	c.run(fmt.Sprintf(`install -d -o 0 -g %d -m 2770 "$(dirname "$KUBECONFIG")"/volumes/*`, user))
	topologies := []string{kubetest.Jar, kubetest.IDs}
	values := c.secure() + kubetest.Ensemble + fmt.Sprintln("userId:", user) + kubetest.Values(megabytes/2, "", topologies...)
	c.must(c.Write("values.yaml", values))
	c.watchCopies("gust-nimbus-0", "gust-nimbus-1")
	c.run(kubetest.Sync)
	c.expectUnharmed("the install", inFirstNimbus, topologies...)

	restarts, err := c.RestartsDuring(t.Context(), kubetest.Sync)
	c.must(err)
	if restarts > 0 {
		t.Errorf("a sync with the same values has restarted %d workers", restarts)
	}
	for _, node := range kubetest.Nodes() {
		c.expectUnharmedWithout(node, topologies...)
	}
}

func TestAReleaseOfTheOldChartMovesToAnEnsemble(t *testing.T) {
	c := newCluster(t)
	root, err := testbed.Root()
	testbed.Must(t, err)
	c.run(filepath.Join(root, "scripts/released") + " --source old 0.4.0")
	const options = " --values values.yaml --wait --timeout 7m"
	topologies := []string{kubetest.Jar, kubetest.IDs}
	c.must(c.Write("values.yaml", kubetest.Values(megabytes/2, "", topologies...)))
	c.watchCopies("gust-nimbus-0", "gust-nimbus-1")
	for _, step := range []string{"install gust old/src/packaging/helm/gust", "upgrade gust packaging/helm/gust"} {
		c.run("helm " + step + options)
		c.expectUnharmed(step, inFirstNimbus, topologies...)
	}

	// The third node comes late, as from an autoscaler. Until then, the upgrade names the remedy and changes nothing.
	const upgrade = "helm upgrade gust packaging/helm/gust --set zookeeper.replicas=3" + options
	c.run(`generations() { kubectl get statefulsets -o 'jsonpath={..metadata.generation}'; }
		before=$(generations)
		kubectl cordon n3
		` + upgrade + ` &
		until kubectl logs --selector job-name=gust-needs-3-nodes | grep '2 of 3 .* Add nodes'; do kill -0 $!; sleep 1; done
		test "$(generations)" = "$before"
		kubectl uncordon n3
		wait $!`)
	c.expectUnharmed("the change to an ensemble", inFirstNimbus, topologies...)
	c.run("kubectl cordon n3; " + upgrade + "; kubectl uncordon n3") // An existing ensemble needs no third node for an upgrade.
	node, err := c.NodeOf(t.Context(), "gust-zookeeper-0")
	c.must(err)
	c.expectUnharmedWithout(node, topologies...)
}
