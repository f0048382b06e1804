# SPDX-License-Identifier: Apache-2.0
#
# The objects that decide who reaches the cluster.
{{- $ingress := dig "ingress" dict .Values.ui }}
{{- $uiPort := include "gust.uiPort" . | int }}
{{- if $ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "gust.metadata" (list . "ui") | nindent 2 }}
  annotations: {{ $ingress.annotations | default dict | toJson }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecret }}
  tls: [{hosts: [{{ quote $ingress.host }}], secretName: {{ quote . }}}]
  {{- end }}
  rules:
    - host: {{ quote $ingress.host }}
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: {{ .Release.Name }}-ui, port: {name: web}}}}
{{- end }}
{{- if (.Values.serviceMonitor).enabled }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "gust.metadata" (list . "metrics") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    - {name: metrics, port: 6680, targetPort: metrics}
  selector:
    app.kubernetes.io/name: gust
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ .Values.serviceMonitor.labels | default dict | toJson }}
spec:
  selector:
    matchLabels:
      {{- include "gust.selector" (list . "metrics") | nindent 6 }}
  {{- /* The job is named after the Service, so the alert GustDaemonDown looks for this label. */}}
  targetLabels: [app.kubernetes.io/name]
  endpoints:
    - port: metrics
      {{- with .Values.secureSecret }}
      scheme: https
      authorization: {credentials: {name: {{ quote . }}, key: metrics.token}}
      tlsConfig:
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        {{- /* Prometheus connects to a pod's address, and the certificates have only the domain's wildcard. */}}
        serverName: metrics.{{ include "gust.domain" $ }}
      {{- end }}
{{- end }}
{{- if (.Values.networkPolicy).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name | quote }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: gust
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/instance: {{ .Release.Name | quote }}}}
    - ports:
        {{- /* The kubelet's probes use this port too. */}}
        - {port: metrics}
        {{- /* The UI can change a topology's configuration. */}}
        {{- if or .Values.secureSecret $ingress.enabled }}
        - {port: {{ $uiPort }}}
        {{- end }}
        {{- if .Values.gateway.enabled }}
        - {port: 6629}
        {{- end }}
        {{- if .Values.drpc.enabled }}
        - {port: {{ dig "drpc.port" 3772 .Values.config | int }}}
        {{- if .Values.secureSecret }}
        - {port: {{ dig "drpc.https.port" 3775 .Values.config | int }}}
        {{- else }}
        - {port: {{ dig "drpc.http.port" 3774 .Values.config | int }}}
        {{- end }}
        {{- end }}
{{- end }}
