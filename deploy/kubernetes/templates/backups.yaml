{{/* The volume for backups. It is no claim of the StatefulSet, so that an installed release can add it and enlarge it. */}}
{{- /* `helm upgrade --reuse-values` leaves out the defaults that the installed release did not have. */}}
{{- $volume := merge dict (.Values.backupVolume | default dict) (dict "gibibytes" 50) }}
{{- if and (eq (toString .Values.backup) "volume") (not $volume.existingClaim) }}
{{- if gt (int .Values.primary.replicas) 1 }}
{{- fail "Several primaries share their backups: set `backup` to a bucket, or `backupVolume.existingClaim` to a ReadWriteMany claim" }}
{{- end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "cairn.metadata" (list $ "backups") | nindent 2 }}
  annotations: { helm.sh/resource-policy: keep }
spec: {{- include "cairn.volume" $volume | nindent 2 }}
{{- end }}
