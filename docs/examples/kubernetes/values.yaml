# Values for the Helm chart. They declare the group shop, and store its join token for the examples in this directory.
setup:
  enabled: true
  manifests:
    - apiVersion: konorkestra/v1
      kind: ConfigSet
      metadata: { path: /shop }
      spec: { entries: { greeting: hello } }
    # shop.konor.yaml explains this policy.
    - apiVersion: konorkestra/v1
      kind: Policy
      metadata: { name: rolling }
      spec: { uses: guarded-strict, with: { bake: 10s, failureBudget: 0, applyTimeout: 60s } }
    - apiVersion: konorkestra/v1
      kind: Group
      metadata: { name: shop }
      spec: { sets: [/shop], policy: rolling }
  tokens:
    - { secret: shop-token, namespace: default, group: shop }
