{{- if and (or .Values.ingress.enabled .Values.gateways) (not (or .Values.primary.url .Values.nodes.url)) }}
{{- fail "An Ingress or a Gateway needs a host: set `primary.url` or `nodes.url`" }}
{{- end }}
{{- range $name, $url := dict "primary" .Values.primary.url "node" .Values.nodes.url }}
{{- $part := list $ $name }}
{{- $host := (urlParse $url).hostname }}
{{- if and $url $.Values.ingress.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "cairn.metadata" $part | nindent 2 }}
  annotations: {{ toJson $.Values.ingress.annotations }}
spec:
  {{- with $.Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $.Values.ingress.tlsSecret }}
  tls: [{ hosts: [{{ quote $host }}], secretName: {{ quote . }} }]
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ include "cairn.name" $part }}, port: { name: http } } }
{{- end }}
{{- if and $url $.Values.gateways }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  parentRefs: {{ toJson $.Values.gateways }}
  hostnames: [{{ quote $host }}]
  rules:
    - backendRefs: [{ name: {{ include "cairn.name" $part }}, port: 8080 }]
      # Large files take longer than a gateway would wait.
      timeouts: { request: 0s }
{{- end }}
{{- end }}
