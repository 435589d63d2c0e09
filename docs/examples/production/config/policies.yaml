# Staging uses guarded-strict as it is. Production only bakes longer.
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: production, namespace: /shop }
spec:
  uses: guarded-strict # one node, one node in each zone, and then a quarter of the nodes at a time
  with:
    bake: 10m # longer than your slowest crash
    # The default budget, 5% of the updated nodes, is zero below 20 nodes. This line tolerates one failed node:
    # failureBudget: 1
