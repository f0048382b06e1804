{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* What all pods have in common. They meet the restricted Pod Security Standard. */}}

{{- define "gust.podSettings" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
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
  env:
    - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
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
