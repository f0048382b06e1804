# SPDX-License-Identifier: Apache-2.0
#
# This Service gives each pod its host name. A daemon becomes ready only after it has reached others, so the names must exist before that.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: gust
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- if .Values.ui.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "gust.metadata" (list . "ui") | nindent 2 }}
spec:
  ports:
    - {name: web, port: {{ include "gust.uiPort" . }}}
  selector:
    {{- include "gust.selector" (list . "ui") | nindent 4 }}
{{- end }}
{{- if .Values.gateway.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "gust.metadata" (list . "gateway") | nindent 2 }}
spec:
  type: {{ .Values.gateway.serviceType }}
  ports:
    - {name: sites, port: 6629}
  selector:
    {{- include "gust.selector" (list . "gateway") | nindent 4 }}
{{- end }}
