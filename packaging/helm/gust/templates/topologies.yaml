# SPDX-License-Identifier: Apache-2.0
#
# Each topology has a Job that submits or updates it, unless the cluster already runs the same build and configuration.
{{- range .Values.topologies }}
{{- $name := printf "%s-%s-%s" ($.Release.Name | trunc 25) (.name | lower | replace "_" "-" | trunc 25) (sha256sum .name | trunc 6) }}
{{- $settings := list }}
{{- range $key, $value := .config }}
{{- $settings = concat $settings (list "-c" (printf "%s=%s" $key (toJson $value))) }}
{{- end }}
{{- $file := printf "/topology/%s" (base .path) }}
{{- $command := concat (list "gust" "submit" $file "--name" .name "--if-changed") $settings }}
{{- if .mainClass }}
{{- $command = concat (list "storm" "jar" "--if-changed") $settings (list $file .mainClass) }}
{{- end }}
{{- $command = concat (list "sh" "/chart/await-cluster.sh") $command (.args | default list) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels:
    {{- include "gust.selector" (list $ "topology") | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: {{ $.Release.Name | quote }}
        {{- include "gust.entries" (list $.Values.podLabels 8) }}
      annotations: {{ $.Values.podAnnotations | default dict | toJson }}
    spec:
      {{- include "gust.podSettings" $ | nindent 6 }}
      {{- include "gust.affinity" (list $ "client") | nindent 6 }}
      restartPolicy: Never
      initContainers:
        {{- include "gust.configure" (list $ "client") | nindent 8 }}
        - name: copy
          image: {{ quote .image }}
          {{- /* A YAML file needs the directory resources beside it. */}}
          command: {{ list "cp" "-RL" (regexMatch `\.ya?ml$` .path | ternary (printf "%s/." (dir .path)) .path) "/topology/" | toJson }}
          {{- include "gust.containerSettings" $ | nindent 10 }}
          {{- include "gust.resources" (list $ "client") | nindent 10 }}
          volumeMounts:
            - {name: topology, mountPath: /topology}
      containers:
        - name: submit
          image: {{ $.Values.image | quote }}
          {{- /* Kubernetes would expand $(NAME) and reduce $$ to $. */}}
          command: {{ toJson $command | replace "$" "$$" }}
          {{- include "gust.containerSettings" $ | nindent 10 }}
          {{- include "gust.resources" (list $ "client") | nindent 10 }}
          env: {{ $.Values.env | default list | toJson }}
          volumeMounts:
            {{- include "gust.mounts" $ | nindent 12 }}
            - {name: topology, mountPath: /topology}
      volumes:
        {{- include "gust.volumes" (list $ "client") | nindent 8 }}
        - {name: data, emptyDir: {}}
        - {name: topology, emptyDir: {}}
{{- end }}
