{{/* What primaries and nodes have in common. Unless it says otherwise, a template takes (list $ "primary") or (list $ "node"). */}}

{{- define "cairn.name" -}}
{{ (first .).Release.Name | trunc 40 | trimSuffix "-" }}-{{ last . }}
{{- end }}

{{- define "cairn.selector" -}}
app.kubernetes.io/name: cairn
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* Labels or annotations, whose values must be texts. Takes a list of maps, of which later ones win. A map may be missing. */}}
{{- define "cairn.texts" -}}
{{- $all := dict }}
{{- range . }}
{{- range $name, $value := . }}
{{- $_ := set $all $name (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* This template and the next also take further labels, as in (list $ LABELS "node"). No label replaces those of the selector. */}}
{{- define "cairn.labels" -}}
{{ include "cairn.texts" (concat (list (first .).Values.commonLabels) (initial (rest .)) (list (include "cairn.selector" . | fromYaml))) }}
{{- end }}

{{- define "cairn.metadata" -}}
name: {{ include "cairn.name" . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{ include "cairn.labels" . }}
{{- end }}

{{- define "cairn.scheme" -}}
{{- $values := get (first .).Values (eq (last .) "node" | ternary "nodes" "primary") -}}
http{{ if ($values.settings).CAIRN_TLS_CERT }}s{{ end }}
{{- end }}

{{/* The URLs under which clients in the cluster reach the Service of a part. */}}
{{- define "cairn.urls" -}}
{{- $short := printf "%s://%s" (include "cairn.scheme" .) (include "cairn.name" .) }}
{{- $full := printf "%s.%s" $short (first .).Release.Namespace -}}
{{ $full }}.svc:8080,{{ $full }}.svc.cluster.local:8080,{{ $full }}:8080,{{ $short }}:8080
{{- end }}

{{/* The fields of a pod that satisfy the pod security level "restricted". Takes nothing. */}}
{{- define "cairn.restrictedPod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- end }}

{{/* The same for a container. */}}
{{- define "cairn.restrictedContainer" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/*
The pod of a part. Takes a dict: root, part, values (those of the part), settings (the chart's own), secrets (keys of the Secret, each of
which is named after its setting), ports, isPersistent, and optionally the chart's further volumes, mounts and annotations.
*/}}
{{- define "cairn.pod" -}}
{{- $spec := include "cairn.podSpec" . | fromYaml }}
{{- $fields := .values.pod | default dict }}
{{- /* A volume in `pod.volumes` replaces only the volume of the same name. */}}
{{- $volumes := dict }}
{{- range $spec.volumes }}
{{- if or (hasKey $volumes .name) (and $.isPersistent (eq .name "data")) }}
{{- fail (printf "The %s already has a volume called %s: choose another name in `extraVolumes`" $.part .name) }}
{{- end }}
{{- $_ := set $volumes .name . }}
{{- end }}
{{- range $fields.volumes }}
{{- $_ := set $spec "volumes" (append (without $spec.volumes (get $volumes .name)) .) }}
{{- end -}}
metadata:
  labels: {{ include "cairn.labels" (list .root .values.podLabels .part) }}
  {{- if or .values.podAnnotations .annotations }}
  annotations: {{ include "cairn.texts" (list .values.podAnnotations .annotations) }}
  {{- end }}
spec: {{- mergeOverwrite $spec (omit $fields "volumes") | toYaml | nindent 2 }}
{{- end }}

{{- define "cairn.podSpec" -}}
{{- /* A pod that is told to stop answers for ten more seconds, in which Services and Ingresses learn of it. */}}
{{- $settings := merge (dict "CAIRN_DRAIN_SECONDS" 10) .settings }}
{{- $scheme := include "cairn.scheme" (list .root .part) | upper }}
{{- range .secrets }}
{{- $_ := set $settings (printf "CAIRN_%s_FILE" (upper . | replace "-" "_")) (printf "/secrets/%s" .) }}
{{- end }}
{{- range $name, $value := .values.settings }}
{{- $_ := set $settings $name $value }}
{{- end -}}
{{ include "cairn.restrictedPod" . }}
terminationGracePeriodSeconds: {{ add 50 $settings.CAIRN_DRAIN_SECONDS }}
topologySpreadConstraints:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{- include "cairn.selector" (list .root .part) | nindent 8 }}
containers:
  - name: {{ .part }}
    image: {{ .root.Values.image | quote }}
    args: [{{ .part }}]
    # A start may take half an hour, for a migration or the records of a large registry.
    startupProbe: { httpGet: { path: /health, port: http, scheme: {{ $scheme }} }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 900 }
    # /health fails only if the process hangs. A restart would not bring back a database or a primary.
    livenessProbe: { httpGet: { path: /health, port: http, scheme: {{ $scheme }} }, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 }
    # A primary is ready if it has its database or can pass requests on, and a node if it has its records, even when it is cut off.
    readinessProbe: { httpGet: { path: /ready, port: http, scheme: {{ $scheme }} }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 5 }
    ports: {{ toJson .ports }}
    env:
      {{- range $name, $value := $settings }}
      - name: {{ $name }}
        {{- if kindIs "map" $value }}
        valueFrom: {{ toJson $value }}
        {{- else }}
        {{- /* Helm would print a large number with an exponent, and Kubernetes would replace $(NAME). */}}
        value: {{ kindIs "string" $value | ternary $value (toJson $value) | replace "$" "$$" | quote }}
        {{- end }}
      {{- end }}
    resources: {{ toJson .values.resources }}
    {{- include "cairn.restrictedContainer" . | nindent 4 }}
    volumeMounts:
      - { name: data, mountPath: /data }
      - { name: secrets, mountPath: /secrets, readOnly: true }
      {{- range concat (.mounts | default list) (.values.extraVolumeMounts | default list) }}
      - {{ toJson . }}
      {{- end }}
volumes:
  - name: secrets
    secret:
      secretName: {{ .root.Values.secret | quote }}
      defaultMode: 0440
      items:
        {{- range .secrets }}
        - { key: {{ . }}, path: {{ . }} }
        {{- end }}
  {{- if not .isPersistent }}
  - { name: data, emptyDir: {} }
  {{- end }}
  {{- range concat (.volumes | default list) (.values.extraVolumes | default list) }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "cairn.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "cairn.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "cairn.selector" . | nindent 6 }}
{{- end }}
