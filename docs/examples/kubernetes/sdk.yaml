# An application that uses the SDK, with a sidecar agent.
# A revision counts as applied when the application's change listeners have returned without an error.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-sdk }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop-sdk } }
  template:
    metadata:
      # The chart's NetworkPolicy allows pods with the label konorkestra/agent to reach central.
      labels: { app: shop-sdk, konorkestra/agent: 'true' }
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
      containers:
        - name: shop
          image: shop:1 # replace with your image, which must contain the npm package konorkestra
          command:
            - node
            - --input-type=module
            - --eval
            - |
              import { connect } from 'konorkestra/sdk'
              const konor = await connect({ group: 'shop', process: 'shop' })
              console.log(konor.get('greeting'))
              konor.onChange(() => console.log(konor.get('greeting')))
              const serving = setInterval(() => {}, 1000)
              process.once('SIGTERM', () => konor.close().then(() => clearInterval(serving)))
          env: [{ name: KONOR_SOCKET, value: /run/konor/konor.sock }]
          securityContext: *restricted
          volumeMounts: [{ name: konor-socket, mountPath: /run/konor }]
      volumes:
        - { name: konor-data, emptyDir: {} }
        - { name: konor-socket, emptyDir: {} }
        - { name: konor-token, secret: { secretName: shop-token } }
        - { name: tmp, emptyDir: {} }
