{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* The names of hosts and objects. A template that concerns one daemon takes a list of the root context and the daemon's name. */}}

{{/* All pods are in one domain, so that one certificate covers any number of supervisors. */}}
{{- define "gust.domain" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The host names of a daemon's pods as JSON. The third argument is their number. */}}
{{- define "gust.hosts" -}}
{{- $root := index . 0 }}
{{- $daemon := index . 1 }}
{{- $hosts := list }}
{{- range until (int (index . 2)) }}
{{- $hosts = append $hosts (printf "%s-%s-%d.%s" $root.Release.Name $daemon . (include "gust.domain" $root)) }}
{{- end }}
{{- toJson $hosts }}
{{- end }}

{{- define "gust.selector" -}}
app.kubernetes.io/name: gust
app.kubernetes.io/instance: {{ (index . 0).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{- define "gust.metadata" -}}
name: {{ (index . 0).Release.Name }}-{{ index . 1 }}
labels:
  {{- include "gust.selector" . | nindent 2 }}
{{- end }}

{{- define "gust.uiPort" -}}
{{- if .Values.secureSecret }}8443{{ else }}8080{{ end }}
{{- end }}

{{/* The number of ZooKeeper's pods. "helm upgrade --reuse-values" lacks the values that an older chart did not have. */}}
{{- define "gust.zookeepers" -}}
{{ .Values.zookeeper.replicas | default 1 | int }}
{{- end }}
