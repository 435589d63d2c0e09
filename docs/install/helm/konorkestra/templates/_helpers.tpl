{{/* Truncated to leave room for the suffixes that a StatefulSet adds in labels. */}}
{{- define "konor.name" -}}
{{- .Release.Name | trunc 44 | trimSuffix "-" -}}
{{- end -}}

{{/* Argument: (list $ "central") or (list $ "agent"). */}}
{{- define "konor.selector" -}}
app.kubernetes.io/name: konorkestra
app.kubernetes.io/instance: {{ (index . 0).Release.Name | quote }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end -}}

{{- define "konor.labels" -}}
{{ include "konor.selector" . }}
app.kubernetes.io/version: {{ (index . 0).Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ (index . 0).Release.Service }}
{{- end -}}

{{/* The object in which kube-sync names the copies for the admission policy. Argument: a binding. */}}
{{- define "konor.parameter" -}}
{{- .configMap }}-konor-current
{{- end -}}

{{/* Not empty if a binding has `follow`. */}}
{{- define "konor.follows" -}}
{{- range (.Values.sync).bindings }}{{ if .follow }}true{{ end }}{{ end -}}
{{- end -}}

{{/* Not empty if the chart installs the admission policy. */}}
{{- define "konor.admission" -}}
{{- $given := (.Values.sync).admission -}}
{{- if kindIs "bool" $given | ternary $given (include "konor.follows" .) }}true{{ end -}}
{{- end -}}

{{/* Not empty if the setup Jobs run. By default, they do if kube-sync lacks a Secret. */}}
{{- define "konor.hasSetup" -}}
{{- $given := (.Values.setup).enabled -}}
{{- $sync := .Values.sync | default dict -}}
{{- $lacksSecret := and $sync.bindings (or (not $sync.tokenSecret) (and (include "konor.follows" .) (not $sync.keySecret))) -}}
{{- if kindIs "bool" $given | ternary $given (and .Values.setup .Values.central.enabled $lacksSecret) }}true{{ end -}}
{{- end -}}

{{/* Empty if the chart makes no backups. With --reuse-values, a release of an older chart has no `backup`. */}}
{{- define "konor.backupSchedule" -}}
{{- $given := (.Values.backup).schedule -}}
{{- if kindIs "string" $given }}{{ $given }}
{{- else if and .Values.backup .Values.central.enabled (not .Values.central.nats.url) }}0 3 * * *{{ end -}}
{{- end -}}

{{/* The name of a Secret of kube-sync, or empty. Argument: (list $ "key") or (list $ "token"). */}}
{{- define "konor.syncSecret" -}}
{{- $root := index . 0 -}}
{{- $given := get $root.Values.sync (printf "%sSecret" (index . 1)) -}}
{{- if $given }}{{ $given }}{{ else if include "konor.hasSetup" $root }}{{ include "konor.name" $root }}-sync-{{ index . 1 }}{{ end -}}
{{- end -}}

{{- define "konor.scheme" -}}
{{- if .Values.central.tlsSecret }}https{{ else }}http{{ end -}}
{{- end -}}

{{/* The value of the last --data in a list of arguments, or empty. */}}
{{- define "konor.dataFlag" -}}
{{- $dir := "" -}}
{{- $previous := "" -}}
{{- range . -}}
{{- if hasPrefix "--data=" . }}{{ $dir = trimPrefix "--data=" . }}{{ else if eq $previous "--data" }}{{ $dir = . }}{{ end -}}
{{- $previous = . -}}
{{- end -}}
{{- $dir -}}
{{- end -}}

{{/* The default is a subdirectory, because the kubelet sets the mode of the volume's root. */}}
{{- define "konor.dataDir" -}}
{{- .Values.central.dataDir | default (include "konor.dataFlag" .Values.central.extraArgs) | default "/data/central" -}}
{{- end -}}

{{- define "konor.backupClaim" -}}
{{- .Values.backup.existingClaim | default (printf "%s-backups" (include "konor.name" .)) -}}
{{- end -}}

{{/*
Not empty if an upgrade must skip a namespace, because it is missing or terminating. Argument: (list $ NAMESPACE).
The namespace of a new binding is never skipped, because a parent chart may create it in the same upgrade.
Without a cluster, `lookup` does not find the release's own StatefulSets either, and the chart skips nothing.
A live namespace has a default ServiceAccount, so an ordinary upgrade needs no right to read namespaces.
*/}}
{{- define "konor.isGone" -}}
{{- $root := index . 0 -}}
{{- $namespace := index . 1 -}}
{{- $home := $root.Release.Namespace -}}
{{- $name := include "konor.name" $root -}}
{{- if and $root.Release.IsUpgrade (ne $namespace $home) -}}
{{- if or (lookup "apps/v1" "StatefulSet" $home $name) (lookup "apps/v1" "StatefulSet" $home (printf "%s-sync" $name)) -}}
{{- if not (lookup "v1" "ServiceAccount" $namespace "default") -}}
{{- $isNew := false -}}
{{- range ($root.Values.sync).bindings }}{{ if eq (toString .namespace) $namespace }}{{ $isNew = true }}{{ end }}{{ end -}}
{{- range dig "data" "bindings.yaml" "[]" (lookup "v1" "ConfigMap" $home (printf "%s-sync" $name)) | fromYamlArray -}}
{{- if eq (toString .namespace) $namespace }}{{ $isNew = false }}{{ end -}}
{{- end -}}
{{- if and (not $isNew) (ne (dig "status" "phase" "" (lookup "v1" "Namespace" "" $namespace)) "Active") }}true{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "konor.anyHost" -}}
{{- if .Values.ipv6 }}[::]{{ else }}0.0.0.0{{ end -}}
{{- end -}}

{{- define "konor.podHost" -}}
{{- if .Values.ipv6 }}[$(POD_IP)]{{ else }}$(POD_IP){{ end -}}
{{- end -}}

{{/* Pod settings shared by central and the agents. Argument: (list $ .Values.central) or (list $ .Values.agents). */}}
{{- define "konor.pod" -}}
{{- $values := index . 1 -}}
automountServiceAccountToken: false
# A Service whose name starts with konor would otherwise inject KONOR_* variables.
enableServiceLinks: false
{{- $own := (index . 0).Values.podSecurityContext | default (dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000) }}
{{- $base := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
# Without OnRootMismatch, the kubelet makes the key files group-readable at every start, and central rejects such files.
securityContext: {{ mergeOverwrite $base $own | toJson }}
{{- with (index . 0).Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- range $field := list "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "konor.container" -}}
{{- $root := index . 0 -}}
{{- $values := index . 1 -}}
image: {{ printf "%s:%s" $values.image.repository ($values.image.tag | default $root.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $root.Values.imagePullPolicy }}
resources: {{ toJson $values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}
