# SPDX-License-Identifier: Apache-2.0
{{- include "gust.check" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name | quote }}
data:
  storm.yaml: |
    {{- include "gust.conf" . | nindent 4 }}
  {{- (.Files.Glob "scripts/*").AsConfig | nindent 2 }}
