{{- if .Values.central.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "konor.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "central") | nindent 4 }}
  annotations: {{ toJson .Values.central.service.annotations }}
spec:
  type: {{ .Values.central.service.type }}
  selector: {{- include "konor.selector" (list . "central") | nindent 4 }}
  ports:
    - { name: api, port: 7600, targetPort: api }
    - { name: link, port: 7601, targetPort: link }
---
# A DNS name for each central, even while it is not ready. Followers use it to forward writes and links to the leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "konor.name" . }}-pods
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "central") | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "konor.selector" (list . "central") | nindent 4 }}
  ports:
    - { name: api, port: 7600, targetPort: api }
    - { name: link, port: 7601, targetPort: link }
{{- end }}
