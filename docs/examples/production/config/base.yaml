# Both environments use these values, so staging tests each change first.
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/base }
spec:
  entries:
    limit: 100
    checkout: true
    payments: payments.internal
