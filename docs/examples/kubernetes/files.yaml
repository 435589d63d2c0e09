# An application that reads a configuration file. It works with any image.
# A revision counts as applied when the file is written. Konorkestra cannot detect whether the application has read it.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-files }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop-files } }
  template:
    metadata:
      # The chart's NetworkPolicy allows pods with the label konorkestra/agent to reach central.
      labels: { app: shop-files, konorkestra/agent: 'true' }
    spec:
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
        # Writes the file before the application starts.
        - name: konor-first-files
          image: konorkestra-agent:0.10.0
          args: [run, --group=shop, --file=/config/shop.json, --once]
          securityContext: *restricted
          volumeMounts: &files
            - { name: config, mountPath: /config }
            - { name: konor-socket, mountPath: /run/konor }
            - { name: tmp, mountPath: /tmp }
        - name: konor-files
          image: konorkestra-agent:0.10.0
          restartPolicy: Always
          args: [run, --group=shop, --file=/config/shop.json]
          # An autoscaler on CPU utilization needs a request in every container.
          resources: { requests: { cpu: 10m, memory: 64Mi } }
          securityContext: *restricted
          volumeMounts: *files
      containers:
        - name: shop
          image: busybox:1.37 # replace with your image
          command: [sh, -c, 'trap exit TERM; while cat /config/shop.json; do sleep 1; done']
          securityContext: *restricted
          # Mount the directory without subPath, because each change replaces the file.
          volumeMounts: [{ name: config, mountPath: /config, readOnly: true }]
      volumes:
        - { name: konor-data, emptyDir: {} }
        - { name: konor-socket, emptyDir: {} }
        - { name: konor-token, secret: { secretName: shop-token } }
        - { name: tmp, emptyDir: {} }
        - { name: config, emptyDir: { medium: Memory } }
