{{- /* With --reuse-values, a release of an older chart has none of the defaults of `backup`. */}}
{{- $schedule := include "konor.backupSchedule" . }}
{{- if $schedule }}
{{- $backup := .Values.backup }}
{{- $name := printf "%s-backup" (include "konor.name" .) }}
{{- $labels := include "konor.labels" (list . "backup") }}
{{- if or (not .Values.central.enabled) .Values.central.nats.url }}
{{- fail "backup.schedule needs a single central with the journal on its volume. To back up a journal on NATS, see docs/examples/production/kubernetes/README.md" }}
{{- end }}
{{- if not $backup.existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "konor.backupClaim" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ ($backup.storage).size | default "10Gi" | quote }} } }
  {{- /* Central needs this claim, and its cluster may have no default class. The class of a claim cannot change. */}}
  {{- $centralClass := .Values.central.storage.className }}
  {{- $stored := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "konor.backupClaim" .) }}
  {{- $sharesClass := empty $stored | ternary (not $backup.schedule) (eq (dig "spec" "storageClassName" "" $stored) $centralClass) }}
  {{- with ($backup.storage).className | default (and $sharesClass $centralClass) }}
  storageClassName: {{ quote . }}
  {{- end }}
---
{{- end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ quote $schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec: {{- include "konor.backupJob" . | nindent 6 }}
{{- if gt (int .Values.central.replicas) 0 }}
---
# Central raises old-backup only after a first backup. This Job makes that backup, after the other hooks.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-first
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-install
    helm.sh/hook-weight: "100"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec: {{- include "konor.backupJob" . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "konor.backupJob" -}}
{{- $central := .Values.central -}}
# A Job that cannot be scheduled must not block the following ones.
activeDeadlineSeconds: 3600
template:
  metadata:
    labels: {{- include "konor.labels" (list . "backup") | nindent 6 }}
  spec:
    {{- include "konor.pod" (list . $central) | nindent 4 }}
    # A failed pod keeps its log.
    restartPolicy: Never
    # Both volumes are attached to central's node, and the backup asks central for a snapshot through a Unix socket.
    affinity:
      podAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "konor.selector" (list . "central") | nindent 16 }}
    containers:
      - name: backup
        {{- include "konor.container" (list . (dict "image" $central.image "resources" (.Values.backup.resources | default dict))) | nindent 8 }}
        args: [backup, /backups, --keep={{ .Values.backup.keep | default "14d" }}]
        env:
          {{- $data := dict "name" "KONOR_DATA" "value" (include "konor.dataDir" .) }}
          {{- range $central.extraEnv }}
          {{- if and (eq .name "KONOR_DATA") (not (include "konor.dataFlag" $central.extraArgs)) }}{{ $data = . }}{{ end }}
          {{- end }}
          - {{ toJson $data }}
        volumeMounts:
          - { name: data, mountPath: /data }
          - { name: backups, mountPath: /backups }
          - { name: tmp, mountPath: /tmp }
          {{- /* Central may have its value keys on one of these. */}}
          {{- range $central.extraVolumeMounts }}
          - {{ toJson . }}
          {{- end }}
    volumes:
      - { name: data, persistentVolumeClaim: { claimName: data-{{ include "konor.name" . }}-0 } }
      - { name: backups, persistentVolumeClaim: { claimName: {{ include "konor.backupClaim" . | quote }} } }
      - { name: tmp, emptyDir: {} }
      {{- range $central.extraVolumes }}
      - {{ toJson . }}
      {{- end }}
{{- end -}}
