{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* The storm.yaml of all pods. */}}

{{- define "gust.conf" -}}
{{- $ports := list }}
{{- range until (int .Values.supervisor.slots) }}
{{- $ports = append $ports (add 6700 .) }}
{{- end }}
{{- $conf := dict
  "storm.local.dir" "/data"
  "storm.log.dir" "/logs"
  "storm.zookeeper.servers" (.Values.zookeeper.servers | default (include "gust.hosts" (list . "zookeeper" (include "gust.zookeepers" .)) | fromJsonArray))
  "storm.zookeeper.port" .Values.zookeeper.port
  "nimbus.seeds" (include "gust.hosts" (list . "nimbus" .Values.nimbus.replicas) | fromJsonArray)
  "nimbus.even.rebalance.idle.supervisor.enabled" true
  "supervisor.slots.ports" $ports
  "topology.state.provider" "io.github.guststream.state.KeyValueStateProvider"
  "gust.metrics.host" "0.0.0.0"
  "gust.state.peers.port" 6630
}}
{{- if .Values.drpc.enabled }}
{{- $_ := set $conf "drpc.servers" (include "gust.hosts" (list . "drpc" 1) | fromJsonArray) }}
{{- end }}
{{- if .Values.gateway.enabled }}
{{- $_ := set $conf "gust.gateway.host" (include "gust.hosts" (list . "gateway" 1) | fromJsonArray | first) }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- $_ := set $conf $key $value }}
{{- end }}
{{- if and .Values.ui.enabled (not .Values.secureSecret) }}
{{- $_ := set $conf "gust.http.hostnames" (include "gust.uiNames" . | fromJsonArray) }}
{{- end }}
{{- toYaml $conf }}
{{- end }}

{{/* The names under which browsers reach a UI without a login, as JSON: those in config, its Service's and its Ingress's. */}}
{{- define "gust.uiNames" -}}
{{- $names := get .Values.config "gust.http.hostnames" | default list }}
{{- if kindIs "string" $names }}
{{- $names = list $names }}
{{- end }}
{{- $name := printf "%s-ui" .Release.Name }}
{{- $names = append $names $name }}
{{- range list .Release.Namespace "svc" .Values.clusterDomain }}
{{- $name = printf "%s.%s" $name . }}
{{- $names = append $names $name }}
{{- end }}
{{- if (.Values.ui.ingress).enabled }}
{{- $names = append $names .Values.ui.ingress.host }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{/* The part of it that concerns a daemon, whose pods restart when that changes. ZooKeeper may have no standby, so it restarts as rarely as possible. */}}
{{- define "gust.confOf" -}}
{{- $daemon := index . 1 }}
{{- range $key, $value := include "gust.conf" (index . 0) | fromYaml }}
{{- if or (ne $daemon "zookeeper") (regexMatch `zookeeper|^gust\.(metrics|tls|trusted)\.` $key) }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}
