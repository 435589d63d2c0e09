# The ConfigSet, policy and group that the examples in this directory read. Apply this file with `konor apply`, not kubectl.
apiVersion: konorkestra/v1
kind: ConfigSet
metadata: { path: /shop }
spec: { entries: { greeting: hello } }
---
apiVersion: konorkestra/v1
kind: Policy
metadata: { name: rolling }
spec:
  # Up to four pods change one at a time. With more pods, a quarter of them change at a time.
  # If the agents have a `zone` label, the second wave has one pod in each zone.
  uses: guarded-strict
  with:
    # Longer than the readiness probe's period, so that a pod is back in its Service before the next one restarts.
    bake: 10s
    # The first pod that fails rolls the change back.
    failureBudget: 0
    # Longer than the application needs to stop, start and become ready.
    applyTimeout: 60s
---
apiVersion: konorkestra/v1
kind: Group
metadata: { name: shop }
spec: { sets: [/shop], policy: rolling }
