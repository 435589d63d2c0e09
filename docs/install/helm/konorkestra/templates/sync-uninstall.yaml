{{- if (.Values.sync).bindings }}
{{- $sync := .Values.sync }}
{{- $name := printf "%s-sync" (include "konor.name" .) }}
{{- $labels := include "konor.labels" (list . "uninstall") }}
# Names each original ConfigMap whose data its pods do not run. Helm prints the log. No finding stops the uninstall.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "konor.name" . }}-uninstall
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 1
  template:
    metadata:
      labels: {{- $labels | nindent 8 }}
      annotations: {{ toJson ((.Values.setup).podAnnotations | default dict) }}
    spec:
      {{- include "konor.pod" (list . $sync) | nindent 6 }}
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      containers:
        - name: compare
          {{- include "konor.container" (list . $sync) | nindent 10 }}
          args: [kube-sync, --bindings=/etc/konor/sync/bindings.yaml, --compare]
          volumeMounts:
            - { name: bindings, mountPath: /etc/konor/sync, readOnly: true }
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: bindings, configMap: { name: {{ $name }} } }
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt }
{{- end }}
