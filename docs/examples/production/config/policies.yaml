apiVersion: konorkestra/v1
kind: Policy
metadata: { name: careful, namespace: /shop }
spec:
  uses: guarded
  with: { waves: [1, 100%], bake: 5m, onRefusals: rollback, onBrokenRoute: rollback }
---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: production, namespace: /shop }
spec:
  uses: guarded
  with:
    waves: [1, { perLabel: zone, count: 1 }, 25%, 100%] # the second wave has one node in each zone
    bake: 10m # longer than your slowest crash
    failureBudget: 5% # the share of updated nodes that may fail, which is none below 20 nodes
    progressTimeout: 15m # a wave that stalls for this long rolls back
    onRefusals: rollback # so does a wave that answers most users with 401, 404 or a redirect
    onBrokenRoute: rollback # and one in which a route that worked only fails
