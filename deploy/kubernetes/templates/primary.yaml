{{- $part := list $ "primary" }}
{{- $values := .Values.primary }}
{{- if and (not .Values.bucket) (or (gt (int $values.replicas) 1) (not $values.volume.persistent)) }}
{{- fail "Several primaries, and a primary without a persistent volume, keep their files in a bucket: set `bucket`" }}
{{- end }}

{{- $forwarded := printf "%[1]s://localhost:8080,%[1]s://127.0.0.1:8080" (include "cairn.scheme" $part) }}
{{- $settings := dict
  "CAIRN_PUBLIC_URLS" (list $values.url (include "cairn.urls" $part) $forwarded | compact | join ",")
  "CAIRN_FLEET_URL" (printf "%s.%s.svc" (include "cairn.name" $part) .Release.Namespace)
  "AWS_ACCESS_KEY_ID" (dict "secretKeyRef" (dict "name" .Values.secret "key" "access-key-id" "optional" true))
  "AWS_SECRET_ACCESS_KEY" (dict "secretKeyRef" (dict "name" .Values.secret "key" "secret-access-key" "optional" true)) }}
{{- $secrets := list "database-url" "admin-password" "join-secret" }}
{{- with .Values.bucket }}
{{- $secrets = append $secrets "primaries-secret" }}
{{- $_ := set $settings "CAIRN_STORAGE" . }}
{{- $_ := set $settings "CAIRN_STORAGE_CACHE_BYTES" (printf "%dMiB" (mul $values.volume.gibibytes 512)) }}
{{- $_ := set $settings "CAIRN_PRIMARY_ADDRESS" (dict "fieldRef" (dict "fieldPath" "status.podIP")) }}
{{- end }}
{{- if and .Values.mirror.enabled .Values.mirror.strict }}
{{- $_ := set $settings "CAIRN_STRICT_MIRROR" "yes" }}
{{- end }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- $annotations := dict }}
{{- if eq (toString .Values.backup) "volume" }}
{{- $claim := (.Values.backupVolume).existingClaim | default (include "cairn.name" (list $ "backups")) }}
{{- $volumes = append $volumes (dict "name" "backups" "persistentVolumeClaim" (dict "claimName" $claim)) }}
{{- $mounts = append $mounts (dict "name" "backups" "mountPath" "/backups") }}
{{- /* The root of a volume belongs to root, and often has a folder lost+found. */}}
{{- $_ := set $settings "CAIRN_BACKUP" "/backups/cairn" }}
{{- else if .Values.backup }}
{{- $_ := set $settings "CAIRN_BACKUP" .Values.backup }}
{{- end }}
{{- with .Values.configuration }}
{{- $volumes = append $volumes (dict "name" "configuration" "configMap" (dict "name" (include "cairn.name" (list $ "configuration")))) }}
{{- /* With subPath, a running standby keeps the file that fits its own variables until the upgrade replaces it. */}}
{{- $mounts = append $mounts (dict "name" "configuration" "mountPath" "/configuration/registry.yaml" "subPath" "registry.yaml") }}
{{- $_ := set $settings "CAIRN_APPLY" "/configuration/registry.yaml" }}
{{- $_ := set $annotations "checksum/configuration" (toJson . | sha256sum) }}
{{- end }}
{{- $ports := list (dict "name" "http" "containerPort" 8080) (dict "name" "fleet" "containerPort" 9080) }}
{{- $pod := dict "root" $ "part" "primary" "values" $values "settings" $settings "secrets" $secrets "ports" $ports
  "isPersistent" $values.volume.persistent "volumes" $volumes "mounts" $mounts "annotations" $annotations }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  replicas: {{ .Values.maintenance | ternary 0 $values.replicas }}
  serviceName: {{ include "cairn.name" $part }}
  # A primary that cannot start must not keep the others from starting. Upgrades still replace one at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cairn.selector" $part | nindent 6 }}
  template:
    {{- include "cairn.pod" $pod | nindent 4 }}
  {{- if $values.volume.persistent }}
  {{- include "cairn.claimTemplates" (list $ $values.volume "primary") | nindent 2 }}
  {{- end }}
---
# Standbys are part of the Service: they pass requests on, and hold them while one of them takes over.
apiVersion: v1
kind: Service
metadata:
  {{- include "cairn.metadata" (list $ $values.serviceLabels "primary") | nindent 2 }}
  {{- with $values.serviceAnnotations }}
  annotations: {{ include "cairn.texts" (list .) }}
  {{- end }}
spec:
  type: {{ $values.serviceType }}
  selector: {{- include "cairn.selector" $part | nindent 4 }}
  ports:
    - { name: http, port: 8080, targetPort: http }
    - { name: fleet, port: 9080, targetPort: fleet }
{{- if gt (int $values.replicas) 1 }}
---
{{ include "cairn.disruptionBudget" $part }}
{{- end }}
{{- if .Values.maintenance }}
---
{{ include "cairn.maintenance" $pod }}
{{- end }}
