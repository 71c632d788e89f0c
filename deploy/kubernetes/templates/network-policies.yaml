{{- define "cairn.peer" -}}
{{ dict "podSelector" (dict "matchLabels" (include "cairn.selector" . | fromYaml)) | toJson }}
{{- end }}

{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $primaries := include "cairn.peer" (list $ "primary") | fromJson }}
{{- $nodes := include "cairn.peer" (list $ "node") | fromJson }}
{{- $clients := .clients }}
{{- if $clients }}
{{- $clients = append $clients (include "cairn.peer" (list $ "test") | fromJson) }}
{{- end }}
# Primaries may reach everything: the database, buckets, upstreams and receivers of webhooks. Cairn itself refuses private addresses that
# its settings do not allow.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "cairn.metadata" (list $ "primary") | nindent 2 }}
spec:
  podSelector: {{ toJson $primaries.podSelector }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8080 }]
      {{- with $clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{ port: 9080 }]
      from: {{ concat (list $primaries $nodes) .otherNodes | toJson }}
  egress: [{}]
{{- if ($.Values.workers).replicas }}
---
# Workers reach the database and the bucket, and nothing reaches them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "cairn.metadata" (list $ "worker") | nindent 2 }}
spec:
  podSelector: {{ (include "cairn.peer" (list $ "worker") | fromJson).podSelector | toJson }}
  policyTypes: [Ingress, Egress]
  egress: [{}]
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "cairn.metadata" (list $ "node") | nindent 2 }}
spec:
  podSelector: {{ toJson $nodes.podSelector }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8080 }]
      {{- with $clients }}
      from: {{ toJson . }}
      {{- end }}
    - ports: [{ port: 7000 }, { port: 7001 }]
      from: [{{ toJson $nodes }}]
  egress:
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }]
    - ports: [{ port: 9080 }]
      to: [{{ toJson $primaries }}]
    - ports: [{ port: 7000 }, { port: 7001 }]
      to: [{{ toJson $nodes }}]
    {{- with .nodesReach }}
    - to: {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
