{{/* `helm test`: a primary is active and has applied its configuration, and a node has joined its fleet and reaches it. */}}
{{- $part := list $ "test" }}
apiVersion: v1
kind: Pod
metadata:
  {{- include "cairn.metadata" $part | nindent 2 }}
  annotations: { helm.sh/hook: test, helm.sh/hook-delete-policy: before-hook-creation }
spec:
  {{- with pick .Values.primary.pod "nodeSelector" "tolerations" "imagePullSecrets" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- include "cairn.restrictedPod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      image: {{ .Values.image | quote }}
      command:
        - node
        - --input-type=module
        - --eval
        - {{ .Files.Get "check.mjs" | replace "$" "$$" | quote }}
        - {{ include "cairn.scheme" (list $ "primary") }}://{{ include "cairn.name" (list $ "primary") }}:8080
        {{- if or .Values.nodes.replicas .Values.mirror.enabled (eq .Values.nodes.kind "DaemonSet") }}
        - {{ include "cairn.scheme" (list $ "node") }}://{{ include "cairn.name" (list $ "node") }}:8080
        {{- end }}
      {{- if or .Values.configuration (.Values.primary.settings).CAIRN_APPLY }}
      env: [{ name: HAS_CONFIGURATION, value: 'yes' }]
      {{- end }}
      resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 256Mi } }
      {{- include "cairn.restrictedContainer" . | nindent 6 }}
