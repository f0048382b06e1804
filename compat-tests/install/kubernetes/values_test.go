// SPDX-License-Identifier: Apache-2.0

// This file renders the values that fit the chart to a cluster.

package kubernetes

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/gust-stream/gust/internal/testbed"
)

// renderJSON returns the chart's objects by "Kind/name", as compact JSON with sorted keys.
func renderJSON(t *testing.T, values string) map[string]string {
	t.Helper()
	text, err := helm(t, "image: gust\n"+values, "template", "gust")
	if err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	objects := map[string]string{}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var node yaml.Node
		err := decoder.Decode(&node)
		if errors.Is(err, io.EOF) {
			return objects
		}
		var o object
		var whole any
		testbed.Must(t, err, node.Decode(&o), node.Decode(&whole))
		encoded, err := json.Marshal(whole)
		testbed.Must(t, err)
		objects[o.Kind+"/"+o.Metadata.Name] = string(encoded)
	}
}

func expectParts(t *testing.T, objects map[string]string, name string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(objects[name], part) {
			t.Errorf("%s lacks %s: %s", name, part, objects[name])
		}
	}
}

func TestOneValueRunsAnEnsemble(t *testing.T) {
	t.Parallel()
	const rule = "podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]}"
	objects := renderJSON(t, "zookeeper: {replicas: 3, affinity: {"+rule+"}}")
	expectParts(t, objects, "StatefulSet/gust-zookeeper", `"replicas":3`, `[{"topologyKey":"rack"},{"labelSelector":`,
		`"app.kubernetes.io/name":"gust"}},"topologyKey":"kubernetes.io/hostname"}]`, "volumeClaimTemplates", "/health/ready")
	expectParts(t, objects, "PodDisruptionBudget/gust-zookeeper", `"maxUnavailable":1`)
	expectParts(t, objects, "ConfigMap/gust", `servers:\n- gust-zookeeper-0.gust.default.svc.cluster.local\n- gust-zookeeper-1.`, "gust-zookeeper-2.")
	if single := renderJSON(t, "")["StatefulSet/gust-zookeeper"]; strings.Contains(single, "podAntiAffinity") {
		t.Errorf("the single server is %s", single)
	}
	for values, warns := range map[string]bool{"": true, "zookeeper: {replicas: 3}": false, "zookeeper: {servers: [a]}": false} {
		notes, err := helm(t, "image: gust\n"+values, "install", "gust", "--dry-run=client")
		if err != nil || strings.Contains(notes, "WARNING: ZooKeeper is a single server") != warns {
			t.Errorf("with %q: %v, and the notes end with: %s", values, err, notes[max(len(notes)-500, 0):])
		}
	}
}

func TestEveryPodGetsTheCommonValues(t *testing.T) {
	t.Parallel()
	const limits = "{resources: {limits: {cpu: 7}}, affinity: {nodeAffinity: {}}}"
	values := `
userId: 1000680000
serviceAccountName: streams
priorityClassName: high
podLabels: {team: data}
podAnnotations: {owner: ann}
env: [{name: TZ, value: UTC}]
extraVolumes: [{name: models, emptyDir: {}}]
extraVolumeMounts: [{name: models, mountPath: /models}]
topologies: [{name: flow, image: flow, path: /app/flow}]
`
	for _, part := range []string{"jobs", "zookeeper", "nimbus", "supervisor", "ui"} {
		values += part + ": " + limits + "\n"
	}
	objects := renderJSON(t, values)
	pods := 0
	for name, text := range objects {
		containers := strings.Count(text, `"image":`)
		if containers == 0 {
			continue
		}
		pods++
		expectParts(t, objects, name, `"runAsUser":1000680000`, `"fsGroup":1000680000`, `"serviceAccountName":"streams"`, `"priorityClassName":"high"`,
			`"team":"data"`, `"owner":"ann"`, `"name":"TZ"`, `{"emptyDir":{},"name":"models"}`, `"mountPath":"/models"`, `"nodeAffinity"`)
		if limited := strings.Count(text, `"limits":{"cpu":7`); limited != containers {
			t.Errorf("%d of the %d containers of %s have the limit", limited, containers, name)
		}
	}
	if pods != 6 {
		t.Errorf("%d objects have pods", pods)
	}
	expectParts(t, renderJSON(t, ""), "StatefulSet/gust-nimbus", `"runAsUser":1000,`)
	for name, text := range renderJSON(t, "userId: auto") {
		if strings.Contains(text, `"runAsUser"`) || strings.Contains(text, `"fsGroup"`) {
			t.Errorf("%s chooses its user", name)
		}
	}
}

func TestValuesOpenAndCloseTheCluster(t *testing.T) {
	t.Parallel()
	const monitored = "serviceMonitor: {enabled: true, labels: {release: prom}}\n"
	plain := renderJSON(t, monitored+"topologies: [{name: a, image: a, path: /a}]")
	expectParts(t, plain, "NetworkPolicy/gust",
		`"ingress":[{"from":[{"podSelector":{"matchLabels":{"app.kubernetes.io/instance":"gust"}}}]},{"ports":[{"port":"metrics"}]}]`)
	expectParts(t, plain, "Job/gust-a-ca9781", `"labels":{"app.kubernetes.io/instance":"gust"}`)
	expectParts(t, plain, "ServiceMonitor/gust", `"endpoints":[{"port":"metrics"}]`, `"release":"prom"`, `"app.kubernetes.io/component":"metrics"`)
	expectParts(t, plain, "Service/gust-metrics", `"targetPort":"metrics"`, `"app.kubernetes.io/component":"metrics"`)

	secured := renderJSON(t, monitored+everything+"ui: {ingress: {enabled: true, host: ui.example.com, className: nginx, tlsSecret: web}}")
	expectParts(t, secured, "NetworkPolicy/gust", `[{"port":"metrics"},{"port":8443},{"port":6629},{"port":3772},{"port":3775}]`)
	expectParts(t, secured, "ServiceMonitor/gust", `"scheme":"https"`, `{"key":"metrics.token","name":"gust-secure"}`,
		`"serverName":"metrics.gust.default.svc.cluster.local"`)
	expectParts(t, secured, "Ingress/gust-ui", `"host":"ui.example.com"`, `"ingressClassName":"nginx"`, `"secretName":"web"`, `"name":"gust-ui"`)

	zones := renderJSON(t, "supervisor: {spreadOverZones: true}")
	expectParts(t, zones, "StatefulSet/gust-supervisor", `"name":"ZONE"`, `"topologyKey":"topology.kubernetes.io/zone"`)
	for _, name := range []string{"ServiceMonitor/gust", "Ingress/gust-ui"} {
		if zones[name] != "" {
			t.Errorf("%s exists by default", name)
		}
	}
}

func TestTheChartNeedsLoginsOrTrustedNetworks(t *testing.T) {
	t.Parallel()
	for _, values := range []string{"", "config: {gust.trusted.networks: []}", "config: {gust.trusted.networks: null}"} {
		for _, mode := range []string{"--is-upgrade=false", "--is-upgrade"} {
			text, err := helmWithOnly(t, "image: gust\n"+values, "template", "gust", mode)
			hasRemedies := strings.Contains(text, "set secureSecret") && strings.Contains(text, "config: {gust.trusted.networks: [")
			if err == nil || !hasRemedies {
				t.Errorf("%q with %s: %v: %.500s", values, mode, err, text)
			}
		}
	}
	for _, values := range []string{"secureSecret: all", "config: {gust.trusted.networks: [10.0.0.0/8]}"} {
		if text, err := helmWithOnly(t, "image: gust\n"+values, "template", "gust"); err != nil || !strings.Contains(text, "kind: NetworkPolicy") {
			t.Errorf("%q gives no NetworkPolicy: %v: %.500s", values, err, text)
		}
	}
	if policy := renderJSON(t, "networkPolicy: {enabled: false}")["NetworkPolicy/gust"]; policy != "" {
		t.Errorf("the NetworkPolicy cannot be turned off: %s", policy)
	}
}

func TestBrowsersReachAUIWithoutLoginByItsNames(t *testing.T) {
	t.Parallel()
	for _, own := range []string{"proxy", "[proxy]"} {
		objects := renderJSON(t, "ui: {ingress: {enabled: true, host: ui.example.com}}\nconfig: {gust.http.hostnames: "+own+"}")
		expectParts(t, objects, "ConfigMap/gust",
			`gust.http.hostnames:\n- proxy\n- gust-ui\n- gust-ui.default\n- gust-ui.default.svc\n- gust-ui.default.svc.cluster.local\n- ui.example.com\n`)
		expectParts(t, objects, "NetworkPolicy/gust", `[{"port":"metrics"},{"port":8080}]`)
	}
}

func TestARunningReleaseIsNotRefusedForItsMemoryLimit(t *testing.T) {
	t.Parallel()
	if text, err := helm(t, "image: gust\nsupervisor: {slots: 6}", "template", "gust", "--is-upgrade"); err != nil {
		t.Errorf("%v: %s", err, text)
	}
}

func TestTheMemoryCheckCountsWhatSetsTheHeap(t *testing.T) {
	t.Parallel()
	const request = "topology.component.resources.onheap.memory.mb"
	const aware = "storm.scheduler: org.apache.storm.scheduler.resource.ResourceAwareScheduler"
	for conf, want := range map[string]string{
		"worker.heap.memory.mb: 256":            "heaps of 768Mi",
		"topology.worker.max.heap.size.mb: 256": "lower " + request,
		request + ": 1024":                      "heaps of 1024Mi",
		request + ": 0":                         "lower worker.heap.memory.mb",
		aware:                                   "lower topology.worker.max.heap.size.mb",
		"worker.childopts: -Xmx64m -Xmx2g":      "heaps of 2048Mi",
	} {
		text, err := helm(t, "image: gust\nsupervisor: {slots: 6}\nconfig: {"+conf+"}", "template", "gust")
		if err == nil || !strings.Contains(text, want) {
			t.Errorf("%s: got %v and %.300s, want %q", conf, err, text, want)
		}
	}
	for _, conf := range []string{
		request + ": 64", request + ": 0, worker.heap.memory.mb: 512", aware + ", topology.worker.max.heap.size.mb: 512", "worker.childopts: -Xmx512m",
	} {
		render(t, "supervisor: {slots: 6}\nconfig: {"+conf+"}")
	}
}
