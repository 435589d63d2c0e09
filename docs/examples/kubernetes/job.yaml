# A batch program. `konor run --once` runs it with the values of its start and passes on its exit code. Without --once,
# every change would restart it from the beginning. The Job completes because the agent is a sidecar.
apiVersion: batch/v1
kind: Job
metadata: { name: shop-job }
spec:
  backoffLimit: 2
  template:
    metadata:
      # The network rules of the chart let pods with the second label reach central.
      labels: { app: shop-job, konorkestra/agent: 'true' }
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000 # every container may use the socket and the files, whatever its user
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # A sidecar: it starts before the program and ends after it.
        - name: konor-agent
          image: konorkestra-agent:0.3.0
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
          # The program waits until the agent has its values.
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
        # Puts konor where the program's container finds it. That image needs glibc and libstdc++: not Alpine.
        - name: konor-copy
          image: konorkestra-agent:0.3.0
          args: [agent, copy, /konor/konor]
          securityContext: *restricted
          volumeMounts:
            - { name: konor-bin, mountPath: /konor }
            - { name: tmp, mountPath: /tmp }
      containers:
        - name: shop
          image: debian:stable-slim # yours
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
