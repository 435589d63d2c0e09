# An unmodified application. `konor run` passes the values as environment variables, and restarts the application inside
# its container after each change. A revision counts as applied when the application passes the --health probe with it.
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop-run }
spec:
  replicas: 3
  selector: { matchLabels: { app: shop-run } }
  template:
    metadata:
      # The chart's NetworkPolicy allows pods with the label konorkestra/agent to reach central.
      labels: { app: shop-run, konorkestra/agent: 'true' }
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
          # Give --health the same test as the readiness probe. For httpGet, use --health=http://localhost:8080/ready.
          # --scrape is the application's Prometheus endpoint. The stand-in has none, so only its uptime is judged.
          command:
            [
              /konor/konor,
              run,
              --group=shop,
              --process=shop,
              --health=test -e /tmp/ok,
              '--scrape=http://localhost:8080/metrics',
              --,
            ]
          # This stand-in needs three seconds to become ready, and never does with the greeting "hang".
          args:
            - sh
            - -c
            - rm -f /tmp/ok; echo "$GREETING"; sleep 3; [ "$GREETING" = hang ] || touch /tmp/ok; exec sleep infinity
          # Takes the pod out of its Service as soon as possible while the application restarts.
          readinessProbe:
            exec: { command: [test, -e, /tmp/ok] }
            periodSeconds: 2
            timeoutSeconds: 5 # with the default of 1, one slow probe on a busy node takes a healthy pod out
            failureThreshold: 1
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
