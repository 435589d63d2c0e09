{{- if .Values.networkPolicy.enabled }}
{{- $rules := .Values.networkPolicy }}
{{- $agentPods := dict "namespaceSelector" dict "podSelector" (dict "matchLabels" (dict "konorkestra/agent" "true")) }}
{{- $agents := prepend $rules.agentsFrom $agentPods }}
{{- if .Values.central.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "konor.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "central") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "konor.selector" (list . "central") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $agents }}
      ports: [{ port: 7601, protocol: TCP }, { port: 7602, protocol: TCP }, { port: 7602, protocol: UDP }]
    - from:
        - podSelector:
            matchLabels: {{- include "konor.selector" (list . "central") | nindent 14 }}
      ports: [{ port: 7600, protocol: TCP }, { port: 7601, protocol: TCP }]
    {{- if include "konor.follows" . }}
    - from:
        - podSelector:
            matchLabels: {{- include "konor.selector" (list . "sync") | nindent 14 }}
      ports: [{ port: 7600, protocol: TCP }]
    {{- end }}
    {{- /* A rule with an empty `from` would allow all sources. */}}
    {{- with $rules.apiFrom }}
    - from: {{ toJson . }}
      ports: [{ port: 7600, protocol: TCP }]
    {{- end }}
{{- end }}
{{- if .Values.agents.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "konor.name" . }}-agent
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "agent") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "konor.selector" (list . "agent") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $agents }}
      ports: [{ port: 7602, protocol: TCP }, { port: 7602, protocol: UDP }]
    # Central may belong to another release or namespace.
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { app.kubernetes.io/name: konorkestra, app.kubernetes.io/component: central }
      ports: [{ port: 7602, protocol: TCP }, { port: 7602, protocol: UDP }]
    {{- with $rules.apiFrom }}
    - from: {{ toJson . }}
      ports: [{ port: 7603, protocol: TCP }]
    {{- end }}
{{- end }}
{{- end }}
