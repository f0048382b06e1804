{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* The checks of values that the schema cannot express. */}}

{{/* A size, such as 1.5Gi, in bytes. */}}
{{- define "gust.bytes" -}}
{{- $units := dict "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "M" 1000000 "G" 1000000000 "T" 1000000000000 }}
{{- $number := regexFind "^[0-9.]+" . }}
{{- mulf $number (get $units (trimPrefix $number .)) | int64 }}
{{- end }}

{{/*
A worker's heap in MB, and the key of the configuration that decides it, as JSON. The heap is the sum of its executors' requests, which only the
resource-aware scheduler limits. For other schedulers this assumes six executors, or fewer if they would exceed 768 MB.
*/}}
{{- define "gust.heap" -}}
{{- $conf := .Values.config }}
{{- $key := "topology.component.resources.onheap.memory.mb" }}
{{- $request := dig $key 128 $conf | int64 }}
{{- $mb := max $request (min (mul 6 $request) 768) }}
{{- if eq $request 0 }}
{{- $key = "worker.heap.memory.mb" }}
{{- $mb = dig $key 768 $conf | int64 }}
{{- else if contains "ResourceAwareScheduler" (dig "storm.scheduler" "" $conf | toString) }}
{{- $key = "topology.worker.max.heap.size.mb" }}
{{- $mb = dig $key 768 $conf | int64 }}
{{- end }}
{{- range $options := list "worker.childopts" "topology.worker.childopts" }}
{{- range $option := regexFindAll "-Xmx[0-9]+[mMgG]" (dig $options "" $conf | toString) -1 }}
{{- $key = printf "-Xmx in %s" $options }}
{{- $mb = mul (regexFind "[0-9]+" $option | atoi) (hasSuffix "g" (lower $option) | ternary 1024 1) }}
{{- end }}
{{- end }}
{{- dict "mb" $mb "key" $key | toJson }}
{{- end }}

{{/* What is wrong with the supervisors' memory limit, or nothing. */}}
{{- define "gust.memoryFault" -}}
{{- $supervisor := .Values.supervisor }}
{{- with dig "limits" "memory" "" ($supervisor.resources | default dict) }}
{{- $heap := include "gust.heap" $ | fromJson }}
{{- $needed := add (mul $supervisor.slots $heap.mb) (div (include "gust.bytes" $supervisor.stateMemory) 1048576) }}
{{- if gt $needed (div (include "gust.bytes" .) 1048576) }}
{{- printf "%d slots with heaps of %dMi and supervisor.stateMemory need %dMi, but the memory limit is %s; raise supervisor.resources.limits.memory, lower supervisor.slots, or in config lower %s" (int $supervisor.slots) (int $heap.mb) $needed . $heap.key }}
{{- end }}
{{- end }}
{{- end }}

{{- define "gust.check" -}}
{{- $supervisor := .Values.supervisor }}
{{- if not .Values.image }}
{{- fail "image is not set; build packaging/container/Dockerfile, push it, and add --set image=REGISTRY/gust:TAG" }}
{{- end }}

{{- if not (or .Values.secureSecret (get .Values.config "gust.trusted.networks")) }}
{{- fail `the cluster must know whom to let in. Do one of these, as docs/operate/kubernetes.md describes:
  Require certificates on every port: run "gust secure init", and set secureSecret.
  Or trust the pods' addresses without a login, with your cluster's range in a value like this one:
    config: {gust.trusted.networks: [10.244.0.0/16]}` }}
{{- end }}

{{- if and .Values.supervisorSecret (or (not .Values.secureSecret) (eq .Values.supervisorSecret .Values.secureSecret)) }}
{{- fail "supervisorSecret needs secureSecret, and must name another Secret; see docs/operate/kubernetes.md" }}
{{- end }}
{{- if and .Values.supervisorSecret (has .Values.secureSecret .Values.secrets) }}
{{- fail (printf "secrets must not list %s, because every topology could then read the daemons' keys" .Values.secureSecret) }}
{{- end }}

{{- with dig "limits" "memory" "" ($supervisor.resources | default dict) }}
{{- $left := sub (include "gust.bytes" .) (include "gust.bytes" $supervisor.stateMemory) }}
{{- if lt $left (include "gust.bytes" "256Mi" | int64) }}
{{- fail (printf "supervisor.stateMemory (%s) leaves less than 256Mi of the memory limit (%s) for the workers; lower it, or raise supervisor.resources.limits.memory" $supervisor.stateMemory .) }}
{{- end }}
{{- end }}

{{- /* A release that already runs only gets a warning in its notes. */}}
{{- if and .Release.IsInstall (include "gust.memoryFault" .) }}
{{- fail (include "gust.memoryFault" .) }}
{{- end }}

{{- $members := include "gust.zookeepers" . | int }}
{{- if eq (mod $members 2) 0 }}
{{- fail (printf "zookeeper.replicas is %d, which survives no more failures than %d; choose an odd number, such as 3" $members (sub $members 1)) }}
{{- end }}
{{- if gt $members 1 }}
{{- if .Values.zookeeper.servers }}
{{- fail "zookeeper.servers names an existing ensemble, so the chart runs none; remove it or zookeeper.replicas" }}
{{- end }}
{{- with dig "limits" "memory" "" (.Values.zookeeper.resources | default dict) }}
{{- if lt (include "gust.bytes" . | int64) (include "gust.bytes" "256Mi" | int64) }}
{{- fail "a member of an ensemble is a JVM; raise zookeeper.resources.limits.memory to at least 256Mi" }}
{{- end }}
{{- end }}
{{- end }}

{{- $ingress := dig "ingress" dict .Values.ui }}
{{- if and $ingress.enabled (not (and .Values.ui.enabled $ingress.host)) }}
{{- fail "ui.ingress.enabled needs ui.enabled and ui.ingress.host" }}
{{- end }}
{{- range $key, $_ := .Values.podLabels }}
{{- if regexMatch `^app\.kubernetes\.io/(name|instance|component)$` $key }}
{{- fail (printf "podLabels must not have %s, because the chart's selectors depend on its own value" $key) }}
{{- end }}
{{- end }}

{{- $copies := dig "gust.state.copies" 1 .Values.config }}
{{- $configs := list .Values.config }}
{{- $names := dict }}
{{- range .Values.topologies }}
{{- $configs = append $configs (.config | default dict) }}
{{- if hasKey $names .name }}
{{- fail (printf "topologies has %s twice; give each topology a name of its own" .name) }}
{{- end }}
{{- $_ := set $names .name true }}
{{- if regexMatch `^/[^/]*\.ya?ml$` .path }}
{{- fail (printf "the YAML file of the topology %s must be in a directory of its own, which is copied with it" .name) }}
{{- end }}
{{- if ne (hasSuffix ".jar" .path) (not (empty .mainClass)) }}
{{- fail (printf "the topology %s needs a mainClass if its path ends in .jar, and must have none otherwise" .name) }}
{{- end }}
{{- end }}
{{- range $configs }}
{{- $replicas := dig "gust.state.copies" $copies . | int }}
{{- with regexFind "[0-9]+$" (dig "gust.state.erasure" "" . | toString) }}
{{- $replicas = int . }}
{{- end }}
{{- if le (int $supervisor.replicas) $replicas }}
{{- fail (printf "supervisor.replicas is %d, but keyed state needs %d for a primary and its replicas; raise it, or lower gust.state.copies or gust.state.erasure in config" (int $supervisor.replicas) (add1 $replicas)) }}
{{- end }}
{{- end }}

{{- range $key, $value := dict "nimbus.seeds" "nimbus.replicas" "storm.zookeeper.servers" "zookeeper.servers" "storm.zookeeper.port" "zookeeper.port" "supervisor.slots.ports" "supervisor.slots" }}
{{- if hasKey $.Values.config $key }}
{{- fail (printf "config must not have %s; set the value %s instead" $key $value) }}
{{- end }}
{{- end }}
{{- range $key, $_ := .Values.config }}
{{- if regexMatch `^(storm\.local\.(hostname|dir)|gust\.state\.failure\.domain|gust\.metrics\.(host|\w+\.port)|ui\.(https\.)?port|gust\.federation\.port)$` $key }}
{{- fail (printf "config must not have %s, because the chart's pods and Services depend on its own value" $key) }}
{{- end }}
{{- end }}

{{- if and .Values.gateway.enabled (not (hasKey .Values.config "gust.site.name")) }}
{{- fail "gateway.enabled needs gust.site.name and the site's certificate in config; see docs/multi-site/setup.md" }}
{{- end }}
{{- end }}
