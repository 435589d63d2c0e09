# An ordinary application that knows nothing about Konorkestra. `konor kube-sync` needs no change to this file.
apiVersion: v1
kind: ConfigMap
metadata: { name: shop-config }
data: { GREETING: hello }
---
apiVersion: v1
kind: Secret
metadata: { name: shop-secrets }
stringData: { PASSWORD: example }
---
apiVersion: v1
kind: Service
metadata: { name: shop }
spec: { selector: { app: shop }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: shop }
spec:
  replicas: 3
  progressDeadlineSeconds: 60
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          image: busybox:1.37
          envFrom: [{ configMapRef: { name: shop-config } }, { secretRef: { name: shop-secrets } }]
          # This stand-in exits with the greeting "crash", and never becomes ready with "hang".
          command: [sh, -c, 'echo "$GREETING"; [ "$GREETING" != crash ] || exit 3; exec sleep infinity']
          readinessProbe:
            exec: { command: [sh, -c, '[ "$GREETING" != hang ]'] }
            initialDelaySeconds: 1
            periodSeconds: 2
            timeoutSeconds: 5
