# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  labels:
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    {{- include "gust.entries" (list .Values.podLabels 4) }}
  annotations:
    {{- include "gust.entries" (list .Values.podAnnotations 4) }}
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "gust.podSettings" . | nindent 2 }}
  {{- include "gust.affinity" (list . "client") | nindent 2 }}
  restartPolicy: Never
  initContainers:
    {{- include "gust.configure" (list . "client") | nindent 4 }}
  containers:
    - name: test
      image: {{ .Values.image | quote }}
      command: [sh, /chart/await-cluster.sh, sh, /chart/word-count.sh]
      {{- include "gust.containerSettings" . | nindent 6 }}
      {{- include "gust.resources" (list . "client") | nindent 6 }}
      env: {{ .Values.env | default list | toJson }}
      volumeMounts:
        {{- include "gust.mounts" . | nindent 8 }}
  volumes:
    {{- include "gust.volumes" (list . "client") | nindent 4 }}
    - {name: data, emptyDir: {}}
