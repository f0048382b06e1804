# SPDX-License-Identifier: Apache-2.0
#
# docs/operate/kubernetes.md explains the chart. Only the image must be set.

# The image that packaging/container/Dockerfile builds, with its tag.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []
clusterDomain: cluster.local
# The class of all volumes; "" is the cluster's default.
storageClass: ""

# Entries of storm.yaml. They replace those of the chart.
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

zookeeper:
  # The hosts of an existing ensemble. Without them, the chart runs gust's own server, which has no standby.
  servers: []
  port: 2181
  storage: 1Gi
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []

nimbus:
  replicas: 2
  storage: 10Gi
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []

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
  resources: {requests: {cpu: 250m, memory: 2Gi}, limits: {memory: 5Gi}}
  nodeSelector: {}
  tolerations: []

ui:
  enabled: true
  resources: {requests: {cpu: 20m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []

drpc:
  enabled: false
  resources: {requests: {cpu: 50m, memory: 64Mi}}
  nodeSelector: {}
  tolerations: []

# The gateway of a site. Put the keys gust.site.* and gust.federation.peers into config, and their files into secrets.
gateway:
  enabled: false
  # The type of the Service through which other sites reach it.
  serviceType: ClusterIP
  storage: 20Gi
  resources: {requests: {cpu: 100m, memory: 128Mi}}
  nodeSelector: {}
  tolerations: []

# The topologies that "helm install" submits and "helm upgrade" updates in place. Each image needs the command cp.
#
#   - name: words
#     image: registry.example.com/words:7
#     path: /app/words.jar                # a JAR, a Go program or a YAML file
#     mainClass: com.example.WordCount    # only for a JAR
#     args: [words]
#     config: {gust.state.fields: auto}
topologies: []
