apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop-staging, namespace: /shop }
spec:
  sets: [/shop/base, /shop/staging]
  policy: guarded-strict
  processes: [shop]
---
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/staging }
spec:
  entries:
    database: staging-db.internal
    # `konor seal value` prints the line for db-password.
