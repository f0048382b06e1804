# SPDX-License-Identifier: Apache-2.0
#
# A cluster on one Docker host. The services find each other by the names zookeeper and nimbus, as with the official Storm image.
# The published ports ask for no login, so they are open to this host only, and the daemons serve only the services' own subnet.

name: gust

x-daemon: &daemon
  image: gust
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: ["/tmp:exec"] # Java libraries unpack native code there
  environment:
    GUST_TRUSTED_NETWORKS: &subnet 10.166.27.0/24 # choose another if your host uses these addresses

services:
  zookeeper:
    <<: *daemon
    hostname: zookeeper
    command: [gust, zookeeper]
    volumes: ["zookeeper-data:/data", "/logs"]

  nimbus:
    <<: *daemon
    hostname: nimbus
    command: [storm, nimbus, -c, topology.state.provider=io.github.guststream.state.KeyValueStateProvider]
    volumes: ["nimbus-data:/data", "/logs"]
    ports: ["127.0.0.1:6627:6627"]

  supervisor:
    <<: *daemon
    hostname: supervisor
    command: [storm, supervisor, --logviewer]
    stop_grace_period: 1m # it first hands its work over to other supervisors
    shm_size: 1gb # keyed state lives in /dev/shm
    volumes: ["supervisor-data:/data", "supervisor-logs:/logs"]

  ui:
    <<: *daemon
    hostname: ui
    command: [storm, ui]
    volumes: ["/logs"]
    ports: ["127.0.0.1:8080:8080"]

networks:
  default:
    ipam:
      config: [{subnet: *subnet}]

volumes:
  zookeeper-data:
  nimbus-data:
  supervisor-data:
  supervisor-logs:
