{{- /* With --reuse-values, a release of an older chart has no `sync`. */}}
{{- if (.Values.sync).bindings }}
{{- $sync := .Values.sync }}
{{- $name := printf "%s-sync" (include "konor.name" .) }}
{{- $labels := include "konor.labels" (list . "sync") }}
{{- $namespaces := dict }}
{{- $anyCanary := false }}
{{- $follows := include "konor.follows" . }}
{{- $caSecret := and $follows ($sync.caSecret | default (and .Values.central.enabled .Values.central.tlsSecret)) }}
{{- if and $follows (not .Values.central.enabled) (not $sync.url) }}
{{- fail "a binding with follow needs sync.url when central.enabled is false: set it to the address of central's API" }}
{{- end }}
{{- range $sync.bindings }}
{{- if ne (toJson .canary) "false" }}{{ $anyCanary = true }}{{ end }}
{{- if not (include "konor.isGone" (list $ .namespace)) }}
{{- $_ := set $namespaces .namespace (append (get $namespaces .namespace | default list) .) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
{{- range $namespace, $bindings := $namespaces }}
{{- $configMaps := list }}
{{- $secrets := list }}
{{- $parameters := list }}
{{- $released := list }}
{{- $hasCanary := false }}
{{- $hasFollower := false }}
{{- range $bindings }}
{{- if .follow }}{{ $hasFollower = true }}{{ end }}
{{- if ne (toJson .canary) "false" }}{{ $hasCanary = true }}{{ end }}
{{- $parameters = append $parameters (include "konor.parameter" .) }}
{{- $configMaps = append $configMaps .configMap }}
{{- if and .follow .secret }}{{ $released = append $released (printf "%s-konor-released" .configMap) }}{{ end }}
{{- with .secret }}{{ $secrets = append $secrets . }}{{ end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  - { apiGroups: [apps], resources: [deployments, statefulsets, daemonsets], verbs: [list, patch] }
  - { apiGroups: [apps], resources: [replicasets, controllerrevisions], verbs: [list] }
  {{- if and $hasFollower $hasCanary }}
  # A kill switch reaches a held Deployment through its ReplicaSet.
  - { apiGroups: [apps], resources: [replicasets], verbs: [patch] }
  {{- end }}
  - { apiGroups: [""], resources: [pods, events], verbs: [list] }
  {{- if or $hasFollower $hasCanary }}
  - { apiGroups: [""], resources: [events], verbs: [create] }
  {{- end }}
  {{- if $hasCanary }}
  - { apiGroups: [""], resources: [pods], verbs: [create, delete] }
  - { apiGroups: [""], resources: [pods/log], verbs: [get] }
  - { apiGroups: [""], resources: [services], verbs: [list] }
  {{- else if $sync.replaceStuckPods }}
  - { apiGroups: [""], resources: [pods], verbs: [delete] }
  {{- end }}
  {{- if include "konor.admission" $ }}
  - { apiGroups: [batch], resources: [jobs, cronjobs], verbs: [list] }
  {{- end }}
  - { apiGroups: [""], resources: [serviceaccounts], verbs: [patch], resourceNames: {{ toJson $parameters }} }
  # RBAC cannot limit these verbs to the names of the copies.
  - { apiGroups: [""], resources: [configmaps], verbs: [list, create, delete] }
  - { apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: {{ toJson $configMaps }} }
  {{- with $secrets }}
  - { apiGroups: [""], resources: [secrets], verbs: [create] }
  - { apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: {{ toJson . }} }
  {{- end }}
  {{- with $released }}
  - { apiGroups: [""], resources: [secrets], verbs: [get, patch], resourceNames: {{ toJson . }} }
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }} }]
{{- end }}
{{- range $sync.bindings }}
{{- if hasKey $namespaces .namespace }}
---
# The parameter of the admission policy. It has no permissions, and kube-sync writes its annotations.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "konor.parameter" . | quote }}
  namespace: {{ quote .namespace }}
  labels: {{- $labels | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
data:
  bindings.yaml: {{ toYaml $sync.bindings | quote }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}
  # With the default, an upgrade would not replace a pod that an invalid binding keeps from starting.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "konor.selector" (list . "sync") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels | nindent 8 }}
        konorkestra/agent: "true"
      annotations: {{ merge (dict "konorkestra/bindings" (toJson $sync.bindings | sha256sum)) $sync.podAnnotations | toJson }}
    spec:
      {{- include "konor.pod" (list . $sync) | nindent 6 }}
      serviceAccountName: {{ $name }}
      containers:
        - name: sync
          {{- include "konor.container" (list . $sync) | nindent 10 }}
          args:
            - kube-sync
            - --bindings=/etc/konor/sync/bindings.yaml
            {{- if and $anyCanary (not $sync.replaceStuckPods) }}
            - --keep-stuck-pods
            {{- end }}
          {{- if $follows }}
          env:
            - { name: KONOR_URL, value: {{ $sync.url | default (printf "%s://%s.%s.svc:7600" (include "konor.scheme" .) (include "konor.name" .) .Release.Namespace) | quote }} }
            - { name: KONOR_API_KEY_FILE, value: /etc/konor/key/key }
            {{- if $caSecret }}
            - { name: NODE_EXTRA_CA_CERTS, value: /etc/konor/ca/ca.crt }
            {{- end }}
          {{- end }}
          volumeMounts:
            {{- if $follows }}
            - { name: key, mountPath: /etc/konor/key, readOnly: true }
            {{- end }}
            {{- if $caSecret }}
            - { name: ca, mountPath: /etc/konor/ca, readOnly: true }
            {{- end }}
            - { name: socket, mountPath: /run/konor }
            - { name: bindings, mountPath: /etc/konor/sync, readOnly: true }
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
            - { name: tmp, mountPath: /tmp }
        - name: agent
          {{- include "konor.container" (list . $sync) | nindent 10 }}
          args:
            - agent
            - {{ printf "--name=%s" ($sync.name | default $name) | quote }}
            - --token-file=/etc/konor/token/token
            - --gossip={{ include "konor.podHost" . }}:7602
            - --metrics={{ include "konor.podHost" . }}:7603
            {{- range $sync.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          ports: [{ name: metrics, containerPort: 7603 }]
          livenessProbe: { httpGet: { path: /health, port: metrics }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /health/ready, port: metrics }, periodSeconds: 5, timeoutSeconds: 5 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: socket, mountPath: /run/konor }
            - { name: token, mountPath: /etc/konor/token, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: socket, emptyDir: {} }
        - { name: tmp, emptyDir: {} }
        - { name: bindings, configMap: { name: {{ $name }} } }
        - name: token
          secret:
            secretName: {{ required "sync.bindings needs sync.tokenSecret: create a Secret whose key `token` holds the output of `konor token create`" (include "konor.syncSecret" (list . "token")) | quote }}
            defaultMode: 288 # 0440
        {{- if $follows }}
        - name: key
          secret:
            secretName: {{ required "a binding with follow needs sync.keySecret: create a Secret whose key `key` holds the output of `konor key create`" (include "konor.syncSecret" (list . "key")) | quote }}
            defaultMode: 288 # 0440
        {{- end }}
        {{- with $caSecret }}
        # The Secret may also hold central's private key. With a public authority, it has no ca.crt.
        - name: ca
          secret: { secretName: {{ quote . }}, optional: true, items: [{ key: ca.crt, path: ca.crt }] }
        {{- end }}
        # Only kube-sync gets the credentials for the Kubernetes API.
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $sync.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote $sync.storage.size }} } }
{{- end }}
