{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* What all pods have in common. They meet the restricted Pod Security Standard. */}}

{{- define "gust.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if ne (toString .Values.userId) "auto" }}
  {{- $id := .Values.userId | default 1000 | int64 }}
  runAsUser: {{ $id }}
  runAsGroup: {{ $id }}
  fsGroup: {{ $id }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The entries of a map or a list, each on a new line. The second argument is the indentation. */}}
{{- define "gust.entries" -}}
{{- with index . 0 }}{{ toYaml . | nindent (index $ 1) }}{{ end }}
{{- end }}

{{/* The resources of each container of a pod. The second argument is the pod's daemon, or client. */}}
{{- define "gust.resources" -}}
{{- $values := get (index . 0).Values (index . 1 | replace "client" "jobs") | default dict -}}
resources: {{ $values.resources | default dict | toJson }}
{{- end }}

{{/* The affinity of a pod, with the same arguments. The members of an ensemble never share a node. */}}
{{- define "gust.affinity" -}}
{{- $root := index . 0 }}
{{- $values := get $root.Values (index . 1 | replace "client" "jobs") | default dict }}
{{- $affinity := $values.affinity | default dict | deepCopy }}
{{- if and (eq (index . 1) "zookeeper") (ne (include "gust.zookeepers" $root) "1") }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "gust.selector" . | fromYaml)) }}
{{- $key := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $_ := set $anti $key (append (get $anti $key | default list) $term) }}
{{- $_ := set $affinity "podAntiAffinity" $anti }}
{{- end -}}
affinity: {{ toJson $affinity }}
{{- end }}

{{- define "gust.containerSettings" -}}
imagePullPolicy: {{ .Values.imagePullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The container that writes /conf. The second argument is the pod's daemon, or client. */}}
{{- define "gust.configure" -}}
{{- $root := index . 0 -}}
- name: configure
  image: {{ $root.Values.image | quote }}
  command: [sh, /chart/configure.sh, {{ index . 1 }}]
  {{- include "gust.containerSettings" $root | nindent 2 }}
  {{- include "gust.resources" . | nindent 2 }}
  env:
    - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    {{- if and (eq (index . 1) "supervisor") $root.Values.supervisor.spreadOverZones }}
    - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
    - {name: SPREAD, value: zones}
    {{- end }}
    - {name: DOMAIN, value: {{ include "gust.domain" $root | quote }}}
  volumeMounts:
    - {name: chart, mountPath: /chart}
    - {name: conf, mountPath: /conf}
    - {name: tmp, mountPath: /tmp}
    {{- if $root.Values.secureSecret }}
    - {name: secure, mountPath: /secure, readOnly: true}
    {{- end }}
{{- end }}

{{- define "gust.mounts" -}}
- {name: chart, mountPath: /chart}
- {name: conf, mountPath: /conf}
- {name: data, mountPath: /data}
- {name: logs, mountPath: /logs}
- {name: tmp, mountPath: /tmp}
{{- include "gust.entries" (list .Values.extraVolumeMounts 0) }}
{{- end }}

{{/* The volumes of those mounts, except for data. The second argument is the pod's daemon, or client. */}}
{{- define "gust.volumes" -}}
{{- $root := index . 0 }}
{{- $secret := $root.Values.secureSecret }}
{{- if eq (index . 1) "supervisor" }}
{{- $secret = $root.Values.supervisorSecret | default $secret }}
{{- end -}}
- {name: chart, configMap: {name: {{ $root.Release.Name | quote }}}}
- {name: conf, emptyDir: {medium: Memory}}
- {name: logs, emptyDir: {}}
- {name: tmp, emptyDir: {}}
{{- include "gust.entries" (list $root.Values.extraVolumes 0) }}
{{- with $secret }}
- {name: secure, secret: {secretName: {{ quote . }}, defaultMode: 288}}
{{- end }}
{{- end }}

{{/* The names of the further Secrets that a daemon gets, as JSON. Only the gateway needs the site's key, which workers must not read. */}}
{{- define "gust.secretsOf" -}}
{{- $values := (index . 0).Values }}
{{- $daemon := index . 1 }}
{{- $key := get $values.config "gust.site.key" | toString | clean }}
{{- $names := list }}
{{- range $values.secrets }}
{{- if or (eq $daemon "gateway") (not (hasPrefix (printf "/secrets/%s/" .) $key)) }}
{{- $names = append $names . }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}
