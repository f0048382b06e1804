# SPDX-License-Identifier: Apache-2.0
{{- include "gust.check" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name | quote }}
  annotations:
    {{- /* The topologies' Jobs are hooks, which Argo CD does not compare. This makes it see a change in them. */}}
    checksum/topologies: {{ toJson .Values.topologies | sha256sum }}
data:
  storm.yaml: |
    {{- include "gust.conf" . | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
