// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file syncs the chart as Argo CD does, with a topology whose main class reads a file from a ConfigMap.

package kubernetes

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/gust-stream/gust/internal/testbed/kubetest"
)

// withSettingsFile continues the list of topologies in kubetest.Values. The number of ackers is fixed, because another acker would shift
// the ids of the tasks, and the test waits for an ack of each id that it has seen.
const withSettingsFile = `  - name: jar
    image: "localhost/topologies:latest"
    path: /app/topologies.jar
    mainClass: org.gust.compat.ReportedIds
    args: [/settings/workers]
    config: {gust.state.fields: auto, topology.acker.executors: 1}
extraVolumes: [{name: settings, configMap: {name: settings}}]
extraVolumeMounts: [{name: settings, mountPath: /settings}]
`

func TestAChangedSettingsFileIsDeployedAndFiveUnchangedSyncsRestartNothing(t *testing.T) {
	c := newCluster(t)
	c.must(c.Write("values.yaml", kubetest.Values(megabytes/16, "")+withSettingsFile))
	for _, workers := range []int{1, 2} {
		c.run(fmt.Sprintf("kubectl create configmap settings --from-literal workers=%d --dry-run=client -o yaml | kubectl apply --filename -", workers))
		c.run(kubetest.Sync)
		c.expectUnharmed(fmt.Sprint("the sync with workers=", workers), inFirstNimbus, kubetest.Jar)
		list := c.run(inFirstNimbus + " storm list")
		if !regexp.MustCompile(fmt.Sprintf(`(?m)^jar +ACTIVE +\d+ +%d `, workers)).MatchString(list) {
			t.Fatalf("the settings file asks for %d workers, but storm list prints:\n%s", workers, list)
		}
	}

	const pods = `kubectl get pods --selector '!job-name' -o 'jsonpath={.items[*].metadata.uid} {..restartCount}'`
	before := c.run(pods)
	for i := range 5 {
		restarts, err := c.RestartsDuring(t.Context(), kubetest.Sync)
		c.must(err)
		if restarts > 0 {
			t.Errorf("unchanged sync %d has restarted %d workers", i+1, restarts)
		}
	}
	if after := c.run(pods); after != before {
		t.Errorf("the pods' ids and restarts were %s, and are %s after the unchanged syncs", before, after)
	}
	if history := c.run(inFirstNimbus + " history jar"); !regexp.MustCompile(`\b2 \(current\)`).MatchString(history) {
		t.Errorf("only the changed file may add a version:\n%s", history)
	}
	c.expectUnharmed("five unchanged syncs", inFirstNimbus, kubetest.Jar)
}
