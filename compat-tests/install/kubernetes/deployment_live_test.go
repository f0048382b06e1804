// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file restarts supervisors as the public charts for Storm have them: in a Deployment, without volumes, probes or hooks.

package kubernetes

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/internal/testbed/kubetest"
)

const stormChart = `
apiVersion: v1
kind: Service
metadata: {name: zookeeper}
spec: {clusterIP: None, selector: {app: center}}
---
apiVersion: v1
kind: Service
metadata: {name: nimbus}
spec: {clusterIP: None, selector: {app: center}}
---
apiVersion: v1
kind: Pod
metadata: {name: center, labels: {app: center}}
spec:
  initContainers:
    - {name: copy, image: "localhost/topologies:latest", imagePullPolicy: Never, command: [cp, /app/ids, /out/], volumeMounts: [{name: app, mountPath: /out}]}
  containers:
    - {name: zookeeper, image: "` + kubetest.Image + `", imagePullPolicy: Never, args: [gust, zookeeper],
       env: [{name: GUST_TRUSTED_NETWORKS, value: ` + kubetest.Pods + `}]}
    - name: nimbus
      image: ` + kubetest.Image + `
      imagePullPolicy: Never
      args: [storm, nimbus, -c, storm.local.hostname=nimbus]
      env: [{name: GUST_TRUSTED_NETWORKS, value: ` + kubetest.Pods + `}]
      volumeMounts: [{name: app, mountPath: /app}]
  volumes: [{name: app, emptyDir: {}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: supervisor}
spec:
  replicas: 3
  selector: {matchLabels: {app: supervisor}}
  template:
    metadata: {labels: {app: supervisor}}
    spec:
      containers:
        - name: supervisor
          image: ` + kubetest.Image + `
          imagePullPolicy: Never
          command: [storm, supervisor, -c, storm.local.hostname=$(ADDRESS)]
          env: [{name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}, {name: GUST_TRUSTED_NETWORKS, value: ` + kubetest.Pods + `}]
          volumeMounts: [{name: data, mountPath: /data}, {name: state, mountPath: /dev/shm}]
      volumes: [{name: data, emptyDir: {}}, {name: state, emptyDir: {medium: Memory}}]
`

func TestADeploymentWithoutVolumesKeepsStateThroughTenRestarts(t *testing.T) {
	c := newCluster(t)
	c.must(c.Write("storm.yaml", stormChart))
	c.watchCopies("center")
	c.run("kubectl apply -f storm.yaml; kubectl wait --timeout 5m --for condition=Ready pod/center; kubectl rollout status deployment/supervisor")
	const gust = "kubectl exec -c nimbus center -- gust"
	c.run("until " + gust + ` top --json | grep '"supervisors": 3'; do sleep 1; done`)
	c.run(fmt.Sprintf(`%s submit /app/ids -c 'topology.environment={"TEST_MEGABYTES":"%d","TEST_REPORTS":"%s"}'`, gust, megabytes, kubetest.ReportAddress))
	c.expectUnharmed("the start", gust, kubetest.IDs)
	c.run("until " + gust + " top --json | grep state-ephemeral; do sleep 1; done")
	c.run("kubectl exec deployment/supervisor -- sh -c 'gust doctor --offline --daemons supervisor; true' | grep 'ends with'")
	for i := range 10 {
		c.run("kubectl rollout restart deployment/supervisor; kubectl rollout status deployment/supervisor")
		c.run(`until [ "$(kubectl get pods -l app=supervisor -o name | wc -l)" = 3 ]; do sleep 1; done`)
		c.expectUnharmed(fmt.Sprint("restart ", i+1), gust, kubetest.IDs)
	}
	// The grace period is 30 s.
	c.run("kubectl delete --wait=false -f storm.yaml; kubectl wait --for delete --timeout 29s pods -l app=supervisor")
}
