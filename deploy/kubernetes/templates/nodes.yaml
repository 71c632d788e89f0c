{{- $part := list $ "node" }}
{{- $values := .Values.nodes }}
{{- $isDaemon := or .Values.mirror.enabled (eq $values.kind "DaemonSet") }}
{{- $isPersistent := and $values.volume.persistent (not $isDaemon) }}

{{- $urls := list $values.url (include "cairn.urls" $part) }}
{{- $http := dict "name" "http" "containerPort" 8080 }}
{{- if .Values.mirror.enabled }}
{{- $urls = append $urls (printf "http://127.0.0.1:%d" (int .Values.mirror.port)) }}
{{- if eq (include "cairn.scheme" $part) "https" }}
{{- fail "Container runtimes reach the mirror without TLS, on 127.0.0.1: remove CAIRN_TLS_CERT from `nodes.settings`" }}
{{- end }}
{{- /* The node would take images that are named by an address of the primary for those of another registry. */}}
{{- $urls = concat $urls (list .Values.primary.url (include "cairn.urls" (list $ "primary"))) }}
{{- $http = merge $http (dict "hostIP" "127.0.0.1" "hostPort" .Values.mirror.port) }}
{{- end }}
{{- $ports := list $http (dict "name" "mesh" "containerPort" 7000) (dict "name" "bulk" "containerPort" 7001) }}
{{- /* The primary tells nodes the addresses of their peers. A node that returns without its volume replaces the one of its name. */}}
{{- $settings := dict
  "CAIRN_PUBLIC_URLS" (compact $urls | join ",")
  "CAIRN_FLEET_URL" (include "cairn.name" (list $ "primary"))
  "CAIRN_NAME" (dict "fieldRef" (dict "fieldPath" ($isDaemon | ternary "spec.nodeName" "metadata.name")))
  "CAIRN_SITE" (printf "%s/%s" .Release.Namespace .Release.Name)
  "CAIRN_CACHE_BYTES" (printf "%dMiB" (mul $values.volume.gibibytes 800))
  "CAIRN_MESH_HOST" (dict "fieldRef" (dict "fieldPath" "status.podIP"))
  "CAIRN_MESH_PORT" 7000
  "CAIRN_BULK_PORT" 7001
  "CAIRN_MDNS" "no" }}
apiVersion: apps/v1
kind: {{ $isDaemon | ternary "DaemonSet" "StatefulSet" }}
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  {{- if not $isDaemon }}
  replicas: {{ $values.replicas }}
  serviceName: {{ include "cairn.name" $part }}
  podManagementPolicy: Parallel
  {{- end }}
  selector:
    matchLabels: {{- include "cairn.selector" $part | nindent 6 }}
  template:
    {{- include "cairn.pod" (dict "root" $ "part" "node" "values" $values "settings" $settings "secrets" (list "join-secret")
      "ports" $ports "isPersistent" $isPersistent) | nindent 4 }}
  {{- if $isPersistent }}
  {{- include "cairn.claimTemplates" (list $ $values.volume "node") | nindent 2 }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "cairn.metadata" (list $ $values.serviceLabels "node") | nindent 2 }}
  {{- with $values.serviceAnnotations }}
  annotations: {{ include "cairn.texts" (list .) }}
  {{- end }}
spec:
  type: {{ $values.serviceType }}
  selector: {{- include "cairn.selector" $part | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: http }
{{- if and (not $isDaemon) (gt (int $values.replicas) 1) }}
---
{{ include "cairn.disruptionBudget" $part }}
{{- end }}
