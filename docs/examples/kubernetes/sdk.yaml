# A program that reads by the SDK, with an agent beside it. Applied means: its listeners have taken the change.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-sdk }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop-sdk } }
  template:
    metadata:
      # The network rules of the chart let pods with the second label reach central.
      labels: { app: shop-sdk, konorkestra/agent: 'true' }
    spec:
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
      containers:
        - name: shop
          image: shop:1 # yours, with the package konorkestra in it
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
