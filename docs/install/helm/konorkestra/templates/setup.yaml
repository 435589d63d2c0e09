{{- /* The pod of every setup Job. Argument: (list $ CONFIG_MAP EXTRA_ARGUMENTS). */}}
{{- define "konor.setupPod" -}}
{{- $root := index . 0 -}}
{{- $name := include "konor.name" $root -}}
{{- $central := $root.Values.central -}}
{{- $values := merge (dict "image" $central.image "resources" ($root.Values.setup.resources | default dict)) (pick $central "priorityClassName" "nodeSelector" "tolerations") -}}
metadata:
  labels: {{- include "konor.labels" (list $root "setup") | nindent 4 }}
  annotations: {{ toJson ($root.Values.setup.podAnnotations | default dict) }}
spec:
  {{- include "konor.pod" (list $root $values) | nindent 2 }}
  serviceAccountName: {{ $name }}-setup
  restartPolicy: Never
  containers:
    - name: setup
      {{- include "konor.container" (list $root $values) | nindent 6 }}
      args: {{ concat (list "kube-setup" "--plan=/etc/konor/setup/plan.json") (index . 2) | toJson }}
      env:
        - { name: KONOR_URL, value: "{{ include "konor.scheme" $root }}://{{ $name }}.{{ $root.Release.Namespace }}.svc:7600" }
        {{- if $central.tlsSecret }}
        - { name: NODE_EXTRA_CA_CERTS, value: /etc/konor/ca/ca.crt }
        {{- end }}
        {{- if $root.Values.setup.keySecret }}
        - { name: KONOR_API_KEY_FILE, value: /etc/konor/key/key }
        {{- end }}
      volumeMounts:
        - { name: setup, mountPath: /etc/konor/setup, readOnly: true }
        - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
        - { name: tmp, mountPath: /tmp }
        {{- if $central.tlsSecret }}
        - { name: ca, mountPath: /etc/konor/ca, readOnly: true }
        {{- end }}
        {{- if $root.Values.setup.keySecret }}
        - { name: key, mountPath: /etc/konor/key, readOnly: true }
        {{- end }}
  volumes:
    - { name: setup, configMap: { name: {{ index . 1 }} } }
    - { name: tmp, emptyDir: {} }
    - name: account
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - configMap: { name: kube-root-ca.crt }
    {{- with $central.tlsSecret }}
    - { name: ca, secret: { secretName: {{ quote . }}, optional: true, items: [{ key: ca.crt, path: ca.crt }] } }
    {{- end }}
    {{- with $root.Values.setup.keySecret }}
    - { name: key, secret: { secretName: {{ quote . }}, defaultMode: 288 } } # 0440
    {{- end }}
{{- end -}}

{{- /* With --reuse-values, a release of an older chart has no `setup`, and none of its defaults. ADR 68 explains the three Jobs. */}}
{{- if include "konor.hasSetup" . }}
{{- if not .Values.central.enabled }}
{{- fail "setup.enabled needs central.enabled: in another cluster, create the Secrets yourself" }}
{{- end }}
{{- $setup := .Values.setup }}
{{- $sync := .Values.sync | default dict }}
{{- $release := include "konor.name" . }}
{{- $name := printf "%s-setup" $release }}
{{- $home := .Release.Namespace }}
{{- $labels := include "konor.labels" (list . "setup") }}

{{- $wanted := dict "keys" ($setup.keys | default list) "tokens" ($setup.tokens | default list) }}
{{- $plan := dict "keys" list "tokens" list "bindings" list }}
{{- if and $sync.bindings (not $sync.tokenSecret) }}
{{- $cluster := $sync.name | default (printf "%s-sync" $release) }}
{{- $_ := set $plan "cluster" $cluster }}
{{- $_ := set $wanted "tokens" (append $wanted.tokens (dict "secret" (include "konor.syncSecret" (list . "token")) "labels" (dict "cluster" $cluster) "ephemeral" false)) }}
{{- end }}
{{- if and (include "konor.follows" .) (not $sync.keySecret) }}
{{- $team := printf "%s-sync" $release }}
{{- $_ := set $plan "team" $team }}
{{- $_ := set $wanted "keys" (append $wanted.keys (dict "secret" (include "konor.syncSecret" (list . "key")) "name" $team "teams" (list $team))) }}
{{- end }}

{{- $rules := dict }}
{{- range $kind, $entries := $wanted }}
{{- range $entries }}
{{- $namespace := .namespace | default $home }}
{{- if include "konor.isGone" (list $ $namespace) }}{{ continue }}{{ end }}
{{- $_ := set $plan $kind (append (get $plan $kind) (merge (dict "namespace" $namespace) .)) }}
{{- /* Unlike POST, a server-side apply lets RBAC limit `create` to a name. */}}
{{- $_ := set $rules $namespace (append (get $rules $namespace | default list) (dict "resources" (list "secrets") "verbs" (list "get" "create" "patch") "resourceNames" (list .secret))) }}
{{- end }}
{{- end }}
{{- range $sync.bindings }}
{{- $_ := set $plan "bindings" (append $plan.bindings (pick . "group" "namespace" "configMap" "follow")) }}
{{- if and .follow (not (include "konor.isGone" (list $ .namespace))) }}
{{- $_ := set $rules .namespace (append (get $rules .namespace | default list) (dict "resources" (list "configmaps") "verbs" (list "get") "resourceNames" (list .configMap))) }}
{{- end }}
{{- end }}
{{- if not $setup.keySecret }}
{{- $pods := list }}
{{- range until (max 1 (int .Values.central.replicas) | int) }}{{ $pods = append $pods (printf "%s-%d" $release .) }}{{ end }}
{{- $_ := set $plan "central" (dict "namespace" $home "pods" $pods) }}
{{- $_ := set $rules $home (append (get $rules $home | default list) (dict "resources" (list "pods/exec") "verbs" (list "get" "create") "resourceNames" $pods)) }}
{{- end }}

{{- $files := dict "plan.json" (toJson $plan) }}
{{- $apply := list }}
{{- range $index, $manifest := $setup.manifests }}
{{- $file := printf "manifests-%d.yaml" $index }}
{{- $_ := set $files $file (kindIs "string" $manifest | ternary $manifest (toPrettyJson $manifest)) }}
{{- $apply = append $apply (printf "--file=/etc/konor/setup/%s" $file) }}
{{- end }}
{{- /* A new name for each content, because a kubelet may cache the old one. */}}
{{- $configMap := printf "%s-%s" $name (toJson $files | sha256sum | trunc 8) }}
{{- $pod := include "konor.setupPod" (list . $configMap $apply) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
{{- range $namespace, $own := $rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- range $own }}
  - {{ merge (dict "apiGroups" (list "")) . | toJson }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ quote $namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $home }} }]
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $configMap }}
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
data: {{ toJson $files }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "konor.selector" (list . "central") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "konor.selector" (list . "setup") | nindent 14 }}
      ports: [{ port: 7600, protocol: TCP }]
{{- end }}
{{- if gt (int .Values.central.replicas) 0 }}
---
# Starts together with the pods that wait for its Secrets. A Helm hook would start only after they are ready.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job is immutable, so each release has its own.
  name: {{ $name }}-{{ printf "%d %s" .Release.Revision $pod | sha256sum | trunc 8 }}
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
  annotations: { argocd.argoproj.io/hook: Sync, argocd.argoproj.io/hook-delete-policy: "BeforeHookCreation,HookSucceeded" }
spec:
  backoffLimit: 3
  template: {{- $pod | nindent 4 }}
---
# Repeats the setup against the upgraded central, so that Helm fails with the cause.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  # Only a killed pod is repeated. The command itself retries while central or Kubernetes is unavailable.
  backoffLimit: 2
  podFailurePolicy:
    rules: [{ action: FailJob, onExitCodes: { operator: NotIn, values: [137, 143] } }]
  template: {{- $pod | nindent 4 }}
{{- $schedule := dig "schedule" "17 * * * *" $setup }}
{{- if and $schedule (or $plan.keys $plan.tokens) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $release }}-renew
  namespace: {{ quote $home }}
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ quote $schedule }}
  # A pod that cannot start must not block later renewals.
  concurrencyPolicy: Replace
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 1
      template: {{- include "konor.setupPod" (list . $configMap (list "--secrets-only")) | nindent 8 }}
{{- end }}
{{- end }}
{{- end }}
