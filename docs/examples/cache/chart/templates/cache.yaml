{{- /* Generate the password at the first install. Upgrades read it from the existing Secret. */}}
{{- $found := lookup "v1" "Secret" .Release.Namespace .Release.Name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  password: {{ dig "data" "password" (randAlphaNum 32 | b64enc) $found | quote }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector:
    cache: {{ .Release.Name }}
  ports:
    - port: 6379
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ ternary 1 0 .Values.running }}
  selector:
    matchLabels:
      cache: {{ .Release.Name }}
  template:
    metadata:
      labels:
        cache: {{ .Release.Name }}
    spec:
      containers:
        - name: valkey
          image: valkey/valkey:8
          args: [--requirepass, $(PASSWORD), --maxmemory, '{{ int .Values.megabytes }}mb', --save, '']
          env:
            - name: PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ .Release.Name }}
                  key: password
