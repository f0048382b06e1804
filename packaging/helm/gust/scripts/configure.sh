#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Writes a pod's /conf. The argument is the pod's daemon, or "client". Nimbus also gets a client's settings in /conf/client, for operators.
set -eu

role=$1
unpacked=$(mktemp -d)
trap 'rm -rf "$unpacked"' EXIT
if [ -d /secure ] && ! tar -xzf /secure/secure.tgz -C "$unpacked"; then
  echo "The Secret that secureSecret names must have the key secure.tgz; see docs/operate/kubernetes.md." >&2
  exit 1
fi

failure_domain=${NODE:-}
if [ "${SPREAD:-}" = zones ]; then
  failure_domain=${ZONE:-}
  if [ -z "$failure_domain" ]; then
    echo "This pod lacks the label topology.kubernetes.io/zone. Label the nodes and use Kubernetes 1.35, or turn supervisor.spreadOverZones off." >&2
    exit 1
  fi
fi

check_rights() { # DIRECTORY
  if grep -q '^storm.zookeeper.auth.payload: *"\{0,1\}gust-supervisor:' "$1/storm-cluster-auth.yaml"; then
    [ "$role" != supervisor ] || return 0
    echo "secureSecret has the directory of a host with --supervisor-only, which belongs into supervisorSecret." >&2
    exit 1
  fi
  if [ "$role" = supervisor ]; then
    echo "WARNING: Every topology can read the daemons' keys in this pod, and so is an administrator. Set supervisorSecret; see docs/operate/kubernetes.md." >&2
  fi
}

configure() { # DIRECTORY hosts|users
  mkdir -p "$1"
  cat /chart/storm.yaml >"$1/storm.yaml"
  if [ "$2" = hosts ]; then
    printf '%s\n' "storm.local.hostname: \"$POD.$DOMAIN\"" "gust.state.failure.domain: \"$failure_domain\"" >>"$1/storm.yaml"
  fi
  [ -d /secure ] || return 0
  set -- "$1" "$2" "$unpacked/$2"/*/
  if [ $# -ne 3 ] || [ ! -d "$3" ]; then
    echo "secure.tgz must have exactly one directory in $2/; see docs/operate/kubernetes.md." >&2
    exit 1
  fi
  if [ "$2" = hosts ]; then
    check_rights "$3"
  fi
  # All pods share the directory, so the chart names the hosts.
  sed -i -E '/^(storm\.local\.hostname|storm\.zookeeper\.servers|nimbus\.seeds|drpc\.servers): /d' "$3/storm.yaml"
  gust secure install "$3" --conf-dir "$1"
}

rm -rf /conf/*
case $role in
  client) configure /conf users ;;
  nimbus)
    configure /conf hosts
    configure /conf/client users
    ;;
  *) configure /conf hosts ;;
esac
