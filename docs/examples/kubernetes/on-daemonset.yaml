# An application that uses the DaemonSet agent on its host (agents.enabled in the chart). The hostPath volume requires
# the Pod Security level "privileged". The application can read every group on that host.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-on-daemonset }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop-on-daemonset } }
  template:
    metadata:
      labels: { app: shop-on-daemonset }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 2000
        supplementalGroups: [1000] # the group that owns the socket
        seccompProfile: { type: RuntimeDefault }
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: konor-socket, mountPath: /run/konor, readOnly: true }]
      volumes:
        # Mount the directory, because the agent recreates the socket file at every start.
        - { name: konor-socket, hostPath: { path: /run/konor, type: Directory } }
