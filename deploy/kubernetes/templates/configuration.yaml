{{/* The file that the primary applies when it starts. */}}
{{- with .Values.configuration }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "cairn.metadata" (list $ "configuration") | nindent 2 }}
data:
  registry.yaml: {{ kindIs "string" . | ternary . (toYaml .) | quote }}
{{- end }}
