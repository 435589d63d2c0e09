# The ConfigSet and group that the examples in this directory read. Apply this file with `konor apply`, not kubectl.
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop }
spec: { entries: { greeting: hello } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/shop], policy: eventual }
