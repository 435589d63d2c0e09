# A program that reads from the agent of its machine (agents.enabled of the chart). A hostPath needs Pod Security
# "privileged", and the program can read every group of that machine.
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
        supplementalGroups: [1000] # the group of the socket
        seccompProfile: { type: RuntimeDefault }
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
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: konor-socket, mountPath: /run/konor, readOnly: true }]
      volumes:
        # The folder and not the socket, which is a new file after each start of the agent.
        - { name: konor-socket, hostPath: { path: /run/konor, type: Directory } }
