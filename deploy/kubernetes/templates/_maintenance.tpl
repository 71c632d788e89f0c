{{/* An idle pod with the settings of the primaries and the volume of the first one. Takes what "cairn.pod" takes for a primary. */}}
{{- define "cairn.maintenance" -}}
{{- $part := list .root "maintenance" }}
{{- $primary := list .root "primary" }}
{{- $claim := printf "data-%s-0" (include "cairn.name" $primary) }}
{{- $spec := (include "cairn.pod" . | fromYaml).spec }}
{{- $container := omit (first $spec.containers) "args" "ports" "startupProbe" "livenessProbe" "readinessProbe" }}
{{- $_ := set $spec "containers" (list (set $container "command" (list "sh" "-c" "trap exit TERM; sleep infinity & wait"))) }}
{{- if .isPersistent }}
{{- $_ := set $spec "volumes" (append $spec.volumes (dict "name" "data" "persistentVolumeClaim" (dict "claimName" $claim))) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- include "cairn.selector" $part | nindent 6 }}
  template:
    metadata:
      {{- /* Clouds grant access to buckets by labels and annotations. */}}
      labels: {{ include "cairn.labels" (list .root .values.podLabels "maintenance") }}
      annotations: {{ include "cairn.texts" (list .values.podAnnotations) }}
    spec: {{- toYaml $spec | nindent 6 }}
{{- if and .isPersistent (not (lookup "v1" "PersistentVolumeClaim" .root.Release.Namespace $claim)) }}
---
# No primary has run yet. The StatefulSet takes this claim over by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels: {{ include "cairn.labels" $primary }}
  annotations: { helm.sh/resource-policy: keep }
spec: {{- include "cairn.volume" .values.volume | nindent 2 }}
{{- end }}
{{- end }}
