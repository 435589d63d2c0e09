# A batch job. `konor run --once` runs the command with the current values and returns its exit code. Without --once,
# every change would restart the command. The Job completes because the agent is a sidecar.
apiVersion: batch/v1
kind: Job
metadata: { name: shop-job }
spec:
  backoffLimit: 2
  template:
    metadata:
      # The chart's NetworkPolicy allows pods with the label konorkestra/agent to reach central.
      labels: { app: shop-job, konorkestra/agent: 'true' }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000 # lets every container use the socket and the files, regardless of its user
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # A native sidecar: it starts before the application and stops after it.
        - name: konor-agent
          image: konorkestra-agent:0.10.0
          restartPolicy: Always
          args:
            - agent
            - --name=$(POD_NAME).$(POD_NAMESPACE)
            - --token-file=/etc/konor/token
            - --gossip=$(POD_IP):7602
            - --metrics=$(POD_IP):7603
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          # Delays the application until the agent has the configuration.
          startupProbe:
            httpGet: { path: /health/ready, port: 7603 }
            periodSeconds: 1
            failureThreshold: 300
          resources: { requests: { cpu: 20m, memory: 96Mi } }
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: konor-data, mountPath: /data }
            - { name: konor-socket, mountPath: /run/konor }
            - { name: konor-token, mountPath: /etc/konor, readOnly: true }
            - { name: tmp, mountPath: /tmp }
        # Copies konor and its libraries to a shared volume, so that it runs in any image.
        - name: konor-copy
          image: konorkestra-agent:0.10.0
          args: [agent, copy, /konor/konor]
          securityContext: *restricted
          volumeMounts:
            - { name: konor-bin, mountPath: /konor }
            - { name: tmp, mountPath: /tmp }
      containers:
        - name: shop
          image: debian:stable-slim # replace with your image
          command: [/konor/konor, run, --group=shop, --once, --]
          args: [sh, -c, 'echo "$GREETING"']
          env: [{ name: KONOR_SOCKET, value: /run/konor/konor.sock }]
          securityContext: *restricted
          volumeMounts:
            - { name: konor-bin, mountPath: /konor, readOnly: true }
            - { name: konor-socket, mountPath: /run/konor }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: konor-data, emptyDir: {} }
        - { name: konor-socket, emptyDir: {} }
        - { name: konor-token, secret: { secretName: shop-token } }
        - { name: tmp, emptyDir: {} }
        - { name: konor-bin, emptyDir: {} }
