{{- if and (.Values.workers).replicas (not .Values.bucket) }}
{{- fail "Further workers read the files from a bucket: set `bucket`" }}
{{- end }}
{{- if (.Values.workers).replicas }}
{{- $part := list $ "worker" }}
{{- $settings := dict
  "CAIRN_STORAGE_CACHE_BYTES" "2GiB"
  "AWS_ACCESS_KEY_ID" (dict "secretKeyRef" (dict "name" .Values.secret "key" "access-key-id" "optional" true))
  "AWS_SECRET_ACCESS_KEY" (dict "secretKeyRef" (dict "name" .Values.secret "key" "secret-access-key" "optional" true)) }}
{{- /* A worker reaches the database and the bucket as the primaries do, and loads the same format modules. */}}
{{- $values := mergeOverwrite (deepCopy (omit .Values.primary "resources")) (deepCopy .Values.workers) }}
{{- $pod := include "cairn.pod" (dict "root" $ "part" "worker" "values" $values "settings" $settings "secrets" (list "database-url")
  "ports" list "isPersistent" false) | fromYaml }}
{{- /* It has no port. The primary watches its pulse, and it replaces a process that hangs by itself. */}}
{{- $container := omit (first $pod.spec.containers) "ports" "startupProbe" "livenessProbe" "readinessProbe" }}
{{- $_ := set $pod.spec "containers" (prepend (rest $pod.spec.containers) $container) }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  replicas: {{ .Values.maintenance | ternary 0 $values.replicas }}
  selector:
    matchLabels: {{- include "cairn.selector" $part | nindent 6 }}
  template: {{- toYaml $pod | nindent 4 }}
{{- end }}
