# SPDX-License-Identifier: Apache-2.0
#
# docs/operate/kubernetes.md explains the chart. You must set the image, and either secureSecret or gust.trusted.networks in config.

# The image that packaging/container/Dockerfile builds, with its tag.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []
clusterDomain: cluster.local
# The class of all volumes; "" is the cluster's default.
storageClass: ""

# Entries of storm.yaml. They replace those of the chart. Without secureSecret, list the range of the pods' addresses here, as in
# {gust.trusted.networks: [10.244.0.0/16]}.
config: {}

# The Secret that secures the cluster. Its key secure.tgz has a host's and a user's directory from "gust secure init".
secureSecret: ""
# The Secret that the supervisors' pods get instead. Its key secure.tgz has the directory of a host with --supervisor-only. Without it, every
# topology can use the daemons' keys.
supervisorSecret: ""
# Further Secrets. Each daemon has them in /secrets/NAME, and so workers can read them. Only the gateway gets the one that holds gust.site.key.
secrets: []

# Whether the pods have the annotations prometheus.io/*, by which Prometheus finds their metrics.
prometheus: true
# A ServiceMonitor for the Prometheus operator. With secureSecret, that Secret also needs the keys metrics.token and ca.crt, which are
# files in the host's directory.
serviceMonitor: {enabled: false, labels: {}}
# A NetworkPolicy that admits only the release's own pods. Others still reach the metrics, the gateway and DRPC's client ports, and the UI
# if it is secured or has an Ingress.
networkPolicy: {enabled: true}

# The user, group and fsGroup of all pods. With "auto", the platform assigns them, as OpenShift does.
userId: 1000
# These apply to all pods, and the last two to each pod's main container.
serviceAccountName: ""
priorityClassName: ""
podAnnotations: {}
podLabels: {}
extraVolumes: []
extraVolumeMounts: []
env: []

# The pods that submit topologies, and that of "helm test". Those that try the nodes for an ensemble have these resources, and ZooKeeper's
# placement. Each daemon's init container has the resources of its daemon.
jobs:
  resources: {requests: {cpu: 100m, memory: 256Mi}}
  affinity: {}

zookeeper:
  # 1 runs gust's own server, which has no standby. 3 or 5 run an ensemble of Apache ZooKeeper, each member on a node of its own. A member
  # needs about 256Mi of memory. You can raise 1 to 3 later, but make no other change.
  replicas: 1
  # The hosts of an existing ensemble, which the chart then uses instead.
  servers: []
  port: 2181
  storage: 1Gi
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

nimbus:
  replicas: 2
  storage: 10Gi
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

supervisor:
  # Keyed state with one replica needs two supervisors, and three to keep its redundancy while one restarts.
  replicas: 3
  # The number of workers of each. Leave enough slots free for the workers of one node.
  slots: 4
  # The size of /dev/shm, which holds the keyed state. It counts towards the memory limit, like the workers.
  stateMemory: 1Gi
  storage: 20Gi
  # The time in which a supervisor that is told to stop must hand its work over.
  gracePeriodSeconds: 300
  # Whether a state's replicas go to other zones than its primary. This needs the label topology.kubernetes.io/zone on the pods, which
  # Kubernetes 1.35 copies from their nodes.
  spreadOverZones: false
  # The memory limit must hold stateMemory, and a heap for each slot. Each executor adds topology.component.resources.onheap.memory.mb (128)
  # to its worker's heap, unless worker.childopts has a fixed -Xmx. The chart's check assumes six executors, and so 768Mi.
  resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 5Gi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

ui:
  enabled: true
  # A secured UI needs its users' certificates, so the controller must pass TLS through. Without secureSecret, the UI
  # admits everybody whom the controller lets in.
  ingress: {enabled: false, host: "", className: "", tlsSecret: "", annotations: {}}
  resources: {requests: {cpu: 20m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

drpc:
  enabled: false
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# The gateway of a site. Put the keys gust.site.* and gust.federation.peers into config, and their files into secrets.
gateway:
  enabled: false
  # The type of the Service through which other sites reach it.
  serviceType: ClusterIP
  storage: 20Gi
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# The topologies that "helm install" submits and "helm upgrade" updates in place. Each image needs the command cp.
#
#   - name: words
#     image: registry.example.com/words:7
#     path: /app/words.jar                # a JAR, a Go program or a YAML file
#     mainClass: com.example.WordCount    # only for a JAR
#     args: [words]
#     config: {gust.state.fields: auto}
topologies: []
