{{/* The configuration that makes container runtimes pull through the node on their machine, and the pods that put it there. */}}
{{- with .Values.mirror }}
{{- if .enabled }}
{{- $part := list $ "mirror" }}
{{- $address := printf "127.0.0.1:%d" (int .port) }}
{{- $mark := printf "# Written by %s in %s." (include "cairn.name" $part) $.Release.Namespace }}
{{- if and (eq .configure "cri-o") (not .registries) }}
{{- fail "CRI-O has no mirror for all registries: name them in `mirror.registries`" }}
{{- end }}
{{- /* A machine cannot resolve the names of Services, so it can pull images of those names only through the mirror. */}}
{{- $services := list }}
{{- range list "node" "primary" }}
{{- $host := printf "%s.%s.svc" (include "cairn.name" (list $ .)) $.Release.Namespace }}
{{- $services = concat $services (list (printf "%s:8080" $host) (printf "%s.cluster.local:8080" $host)) }}
{{- end }}
{{- $registries := empty .registries | ternary list (concat (.registries | default list) $services | uniq) }}
{{- $own := $services }}
{{- range list $.Values.primary.url $.Values.nodes.url | compact }}
{{- $own = append $own (urlParse .).host }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
data:
  hosts.toml: |
    {{ $mark }}
    # For containerd: /etc/containerd/certs.d/REGISTRY/hosts.toml, or _default/hosts.toml for all registries.
    {{- if .strict }}
    server = "http://{{ $address }}"
    {{- end }}
    [host."http://{{ $address }}"]
    capabilities = ["pull", "resolve"]
  registries.yaml: |
    # For k3s: /etc/rancher/k3s/registries.yaml, which it reads when it starts.
    {{- if .strict }}
    # Start k3s with --disable-default-registry-endpoint, or it pulls refused images from their own registry.
    {{- end }}
    mirrors:
      {{- range $registries | default (list "*") }}
      {{ quote . }}: { endpoint: ["http://{{ $address }}"] }
      {{- end }}
  cairn.conf: |
    {{ $mark }}
    # For CRI-O: /etc/containers/registries.conf.d/cairn.conf. It does not tell a mirror the registry, so the path does.
    {{- range $registries }}
    {{- $location := has . $own | ternary $address (printf "%s/%s" $address (replace ":" "-" .)) }}
    [[registry]]
    {{- if $.Values.mirror.strict }}
    prefix = {{ quote . }}
    location = {{ quote $location }}
    insecure = true
    {{- else }}
    location = {{ quote . }}
    mirror = [{ location = {{ quote $location }}, insecure = true }]
    {{- end }}
    {{- end }}
{{- if .configure }}
{{- $folders := dict
  "containerd" "/etc/containerd/certs.d"
  "k3s" "/var/lib/rancher/k3s/agent/etc/containerd/certs.d"
  "cri-o" "/etc/containers/registries.conf.d" }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "cairn.metadata" $part | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "cairn.selector" $part | nindent 6 }}
  template:
    metadata:
      labels: {{ include "cairn.labels" $part }}
    spec:
      {{- with pick $.Values.nodes.pod "nodeSelector" "affinity" "tolerations" "imagePullSecrets" "priorityClassName" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: { runAsUser: 0, runAsGroup: 0, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: configure
          image: {{ $.Values.image | quote }}
          command:
            - sh
            - -euc
            - {{ $.Files.Get "configure-runtime.sh" | replace "$" "$$" | quote }}
            - configure-runtime
            {{- if eq .configure "cri-o" }}
            - cairn.conf
            {{- else }}
            {{- range $registries | default (list "_default") }}
            - {{ printf "%s/hosts.toml" . | quote }}
            {{- end }}
            {{- end }}
          env: [{ name: OWN_HOSTS, value: {{ join " " $services | quote }} }]
          readinessProbe: { exec: { command: [test, -e, /dev/shm/written] }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: { requests: { cpu: 1m, memory: 4Mi }, limits: { memory: 64Mi } }
          {{- include "cairn.restrictedContainer" . | nindent 10 }}
          volumeMounts:
            - { name: wanted, mountPath: /wanted, readOnly: true }
            - { name: machine, mountPath: /machine }
      volumes:
        - { name: wanted, configMap: { name: {{ include "cairn.name" $part }} } }
        - { name: machine, hostPath: { path: {{ get $folders .configure }}, type: DirectoryOrCreate } }
{{- end }}
{{- end }}
{{- end }}
