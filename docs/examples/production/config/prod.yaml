apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop-prod, namespace: /shop }
spec:
  sets: [/shop/base, /shop/prod]
  policy: production
  processes: [shop] # the services that each node must run
  after: { groups: [shop-staging], soak: 30m }
---
# Staging cannot test these values. Only production's waves do.
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop/prod }
spec:
  entries:
    database: db.internal
    # `konor seal value` prints the line for db-password.
