{{/* What a claim asks for. Takes a value such as `primary.volume`. */}}
{{- define "cairn.volume" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ int64 .gibibytes }}Gi } }
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/*
The claims of a StatefulSet. Takes (list $ VOLUME "node"). Kubernetes refuses to change them, so they get no labels, and an upgrade to
another size stops here, before it has changed anything.
*/}}
{{- define "cairn.claimTemplates" -}}
{{- $release := (first .).Release }}
{{- $name := include "cairn.name" . }}
{{- $wanted := int64 (index . 1).gibibytes }}
{{- range ((lookup "apps/v1" "StatefulSet" $release.Namespace $name).spec).volumeClaimTemplates }}
{{- $size := .spec.resources.requests.storage }}
{{- /* Kubernetes writes 1024Gi as 1Ti. */}}
{{- $present := mul (regexFind "^[0-9]+" $size) (hasSuffix "Ti" $size | ternary 1024 1) }}
{{- if lt $wanted $present }}
{{- fail (printf "The volumes of %s cannot shrink: set its `volume.gibibytes` to %d" $name $present) }}
{{- else if gt $wanted $present }}
{{- $kubectl := printf "kubectl -n %s" $release.Namespace }}
{{- fail (list
  (printf "Helm cannot enlarge the volumes of %s. Run these commands, which leave the pods running, and repeat the upgrade:" $name)
  (printf "%s get pvc -o name -l app.kubernetes.io/instance=%s,app.kubernetes.io/component=%s |" $kubectl $release.Name (last $))
  (printf `  xargs %s patch -p '{"spec":{"resources":{"requests":{"storage":"%dGi"}}}}' &&` $kubectl $wanted)
  (printf "  %s delete statefulset %s --cascade=orphan" $kubectl $name) | join "\n  ") }}
{{- end }}
{{- end -}}
volumeClaimTemplates:
  - metadata: { name: data }
    spec: {{- include "cairn.volume" (index . 1) | nindent 6 }}
{{- end }}
