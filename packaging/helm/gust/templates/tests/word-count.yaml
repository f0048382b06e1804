# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  labels:
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "gust.podSettings" . | nindent 2 }}
  restartPolicy: Never
  initContainers:
    {{- include "gust.configure" (list . "client") | nindent 4 }}
  containers:
    - name: test
      image: {{ .Values.image | quote }}
      command: [sh, /chart/await-cluster.sh, sh, /chart/word-count.sh]
      {{- include "gust.containerSettings" . | nindent 6 }}
      volumeMounts:
        {{- include "gust.mounts" . | nindent 8 }}
  volumes:
    {{- include "gust.volumes" (list . "client") | nindent 4 }}
    - {name: data, emptyDir: {}}
