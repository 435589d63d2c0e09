{{- if .Values.central.enabled }}
{{- $central := .Values.central }}
{{- $name := include "konor.name" . }}
{{- $scheme := include "konor.scheme" . }}
{{- $secrets := dict "cluster" $central.clusterKeySecret "nats" $central.nats.credsSecret "nats-ca" $central.nats.caSecret "nats-password" $central.nats.passwordSecret "nats-nkey" $central.nats.nkeySecret "nats-tls" $central.nats.tlsSecret "tls" $central.tlsSecret "receivers" $central.receiversSecret }}
{{- if and (gt (int $central.replicas) 1) (not $central.nats.url) }}
{{- fail "central.replicas above 1 needs central.nats.url: a high availability cluster stores its journal in NATS JetStream" }}
{{- end }}
{{- if and $central.nats.url (not $central.clusterKeySecret) }}
{{- fail "central.nats.url needs central.clusterKeySecret. Create the Secret with: konor cluster-key | kubectl create secret generic NAME --from-file=cluster.key=/dev/stdin" }}
{{- end }}
{{- if and (not $central.nats.url) (or $central.clusterKeySecret $central.nats.credsSecret $central.nats.caSecret $central.nats.passwordSecret $central.nats.nkeySecret $central.nats.tlsSecret) }}
{{- fail "central.clusterKeySecret and the Secrets of central.nats need central.nats.url: a single central stores its key on its volume" }}
{{- end }}
{{- if gt (len (compact (list $central.nats.credsSecret $central.nats.passwordSecret $central.nats.nkeySecret))) 1 }}
{{- fail "set only one of central.nats.credsSecret, passwordSecret and nkeySecret" }}
{{- end }}
{{- if and $central.nats.user (not $central.nats.passwordSecret) }}
{{- fail "central.nats.user needs central.nats.passwordSecret" }}
{{- end }}
{{- /* The schema does not check the URL, because its error would print a password. */}}
{{- if not (regexMatch "^((nats|tls)://[^\\s,@]+(,(nats|tls)://[^\\s,@]+)*)?$" ($central.nats.url | default "")) }}
{{- fail "central.nats.url must be nats://HOST:PORT[,…] without credentials: use central.nats.passwordSecret" }}
{{- end }}
{{- /* A flag of the chart would override these settings, or their files would be missing from the pod. */}}
{{- $valueFor := dict "data" "dataDir" "advertise" "advertise" "tls-cert" "tlsSecret" "tls-key" "tlsSecret" "alert-receivers" "receiversSecret" "journal" "nats.url" "cluster-key" "clusterKeySecret" "nats-creds" "nats.credsSecret" "nats-tls-ca" "nats.caSecret" }}
{{- range $setting, $_ := $central.settings }}
{{- if hasKey $valueFor $setting }}
{{- fail (printf "central.settings cannot set %s: use central.%s" $setting (get $valueFor $setting)) }}
{{- else if has $setting (list "http" "link" "gossip" "insecure-http") }}
{{- fail (printf "central.settings cannot set %s: the chart configures central's listeners" $setting) }}
{{- end }}
{{- end }}
{{- $podAnnotations := $central.podAnnotations }}
{{- with $central.settings }}
{{- $podAnnotations = merge (dict "konorkestra/settings" (toJson . | sha256sum)) $podAnnotations }}
{{- end }}
{{- $extraEnv := dict }}
{{- range $central.extraEnv }}
{{- $_ := set $extraEnv .name true }}
{{- end }}
{{- $givenDir := include "konor.dataFlag" $central.extraArgs }}
{{- if and $central.dataDir (or $givenDir (hasKey $extraEnv "KONOR_DATA")) }}
{{- fail "central.dataDir conflicts with --data in central.extraArgs or KONOR_DATA in central.extraEnv: set only central.dataDir" }}
{{- end }}
{{- $dataDir := include "konor.dataDir" . }}
{{- $dirInUse := dig "metadata" "annotations" "konorkestra/data-dir" "" (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) }}
{{- if and $dirInUse (ne $dirInUse $dataDir) (not $central.dataDir) }}
{{- fail (printf "this upgrade would change central's data directory from %s: set central.dataDir=%s" $dirInUse $dirInUse) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- with $central.dataDir }}
  annotations: { konorkestra/data-dir: {{ quote . }} }
  {{- end }}
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "central") | nindent 4 }}
spec:
  serviceName: {{ $name }}-pods
  replicas: {{ $central.replicas }}
  # A central is not ready until a leader exists, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "konor.selector" (list . "central") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "konor.labels" (list . "central") | nindent 8 }}
      annotations: {{ toJson $podAnnotations }}
    spec:
      {{- include "konor.pod" (list . $central) | nindent 6 }}
      terminationGracePeriodSeconds: 60
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "konor.selector" (list . "central") | nindent 20 }}
      containers:
        - name: central
          {{- include "konor.container" (list . $central) | nindent 10 }}
          args:
            - up
            - --http={{ include "konor.anyHost" . }}:7600
            - --link={{ include "konor.anyHost" . }}:7601
            # Join tokens contain the Service address, which outlives the pod. Gossip uses pod IPs, which agents receive over the link.
            - --advertise={{ $central.advertise | default (printf "%s.%s.svc:7601" $name .Release.Namespace) }}
            - --gossip={{ include "konor.podHost" . }}:7602
            {{- if $central.tlsSecret }}
            - --tls-cert=/etc/konor/tls/tls.crt
            - --tls-key=/etc/konor/tls/tls.key
            {{- else }}
            - --insecure-http
            {{- end }}
            {{- if $central.nats.url }}
            - --journal={{ $central.nats.url }}
            - --cluster-key=/etc/konor/cluster/cluster.key
            - --advertise-http={{ $scheme }}://$(POD_NAME).{{ $name }}-pods.{{ .Release.Namespace }}.svc:7600
            {{- end }}
            {{- if $central.nats.credsSecret }}
            - --nats-creds=/etc/konor/nats/nats.creds
            {{- end }}
            {{- if $central.nats.user }}
            - {{ printf "--nats-user=%s" $central.nats.user | quote }}
            {{- end }}
            {{- if $central.nats.passwordSecret }}
            - --nats-password-file=/etc/konor/nats-password/password
            {{- end }}
            {{- if $central.nats.nkeySecret }}
            - --nats-nkey=/etc/konor/nats-nkey/nats.nk
            {{- end }}
            {{- if $central.nats.tlsSecret }}
            - --nats-tls-cert=/etc/konor/nats-tls/tls.crt
            - --nats-tls-key=/etc/konor/nats-tls/tls.key
            {{- end }}
            {{- if $central.nats.tlsFirst }}
            - --nats-tls-first
            {{- end }}
            {{- if $central.nats.caSecret }}
            - --nats-tls-ca=/etc/konor/nats-ca/ca.crt
            {{- end }}
            {{- if $central.receiversSecret }}
            - --alert-receivers=/etc/konor/receivers/receivers.yaml
            {{- end }}
            {{- if $central.settings }}
            - --config=/etc/konor/settings/konor.yaml
            {{- end }}
            {{- range $central.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            # `kubectl exec … -- konor` also uses these variables. It reads the root key from the data directory.
            {{- if not (hasKey $extraEnv "KONOR_DATA") }}
            - { name: KONOR_DATA, value: {{ quote $dataDir }} }
            {{- end }}
            {{- if not (hasKey $extraEnv "KONOR_URL") }}
            - { name: KONOR_URL, value: "{{ $scheme }}://localhost:7600" }
            {{- end }}
            {{- if and $central.tlsSecret (not (hasKey $extraEnv "NODE_EXTRA_CA_CERTS")) }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/konor/tls/ca.crt }
            {{- end }}
            {{- range $central.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: api, containerPort: 7600 }
            - { name: link, containerPort: 7601 }
            - { name: gossip-tcp, containerPort: 7602 }
            - { name: gossip-udp, containerPort: 7602, protocol: UDP }
          # Allow ten minutes to load a large journal.
          startupProbe:
            httpGet: { path: /health, port: api, scheme: {{ upper $scheme }} }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /health, port: api, scheme: {{ upper $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: api, scheme: {{ upper $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - { name: {{ $volume }}, mountPath: /etc/konor/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- if $central.settings }}
            - { name: settings, mountPath: /etc/konor/settings, readOnly: true }
            {{- end }}
            {{- if include "konor.backupSchedule" . }}
            # For `konor restore`. This mount also binds the claim in central's zone.
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- range $central.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } } # 0440
        {{- end }}
        {{- end }}
        {{- if $central.settings }}
        - { name: settings, configMap: { name: {{ $name }}-settings } }
        {{- end }}
        {{- if include "konor.backupSchedule" . }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ include "konor.backupClaim" . | quote }} } }
        {{- end }}
        {{- range $central.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  # `helm uninstall` does not delete claims. These templates are immutable, so they must not contain the version.
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ quote $central.storage.size }} } }
        {{- with $central.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
{{- with $central.settings }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-settings
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list $ "central") | nindent 4 }}
data:
  konor.yaml: {{ dict "up" . | toYaml | quote }}
{{- end }}
{{- if gt (int $central.replicas) 1 }}
---
# A single central has no budget, because it would either allow every eviction or block every node drain.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "central") | nindent 4 }}
spec:
  maxUnavailable: 1
  # No central is ready while NATS is unreachable. That must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "konor.selector" (list . "central") | nindent 6 }}
{{- end }}
{{- end }}
