{{- if .Values.agents.enabled }}
{{- $agents := .Values.agents }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "konor.name" . }}-agent
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "konor.labels" (list . "agent") | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "konor.selector" (list . "agent") | nindent 6 }}
  # No surge: two agents cannot share a data directory.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxUnavailable: 10%, maxSurge: 0 } }
  template:
    metadata:
      labels:
        {{- include "konor.labels" (list . "agent") | nindent 8 }}
        konorkestra/agent: "true"
      annotations: {{ toJson $agents.podAnnotations }}
    spec:
      {{- include "konor.pod" (list . $agents) | nindent 6 }}
      initContainers:
        - name: own-folders
          image: {{ quote $agents.chownImage }}
          command: [chown, "{{ (.Values.podSecurityContext).runAsUser | default 1000 | int }}:{{ (.Values.podSecurityContext).runAsGroup | default 1000 | int }}", /data, /run/konor]
          resources: {{ toJson $agents.resources }}
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [CHOWN] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: socket, mountPath: /run/konor }
      containers:
        - name: agent
          {{- include "konor.container" (list . $agents) | nindent 10 }}
          args:
            - agent
            - --name=$(NODE_NAME)
            - --token-file=/etc/konor/token/token
            - --gossip={{ include "konor.podHost" . }}:7602
            - --metrics={{ include "konor.podHost" . }}:7603
            {{- range $agents.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            {{- range $agents.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: gossip-tcp, containerPort: 7602 }
            - { name: gossip-udp, containerPort: 7602, protocol: UDP }
            - { name: metrics, containerPort: 7603 }
          livenessProbe:
            httpGet: { path: /health, port: metrics }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: socket, mountPath: /run/konor }
            - { name: token, mountPath: /etc/konor/token, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # A hostPath lets a new agent pod serve the last good revision while central is unreachable.
        - { name: data, hostPath: { path: {{ quote $agents.dataDir }}, type: DirectoryOrCreate } }
        - { name: socket, hostPath: { path: {{ quote $agents.socketDir }}, type: DirectoryOrCreate } }
        - name: token
          secret:
            secretName: {{ required "agents.enabled needs agents.tokenSecret: create a Secret whose key `token` holds the output of `konor token create --ephemeral`" $agents.tokenSecret | quote }}
            defaultMode: 288 # 0440
        - { name: tmp, emptyDir: {} }
{{- end }}
