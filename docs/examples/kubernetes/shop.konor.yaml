# For `konor apply`, not for kubectl: the group that the programs in this folder read.
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop }
spec: { entries: { greeting: hello } }
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/shop], policy: eventual }
