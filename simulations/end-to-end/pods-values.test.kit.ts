// Values of the Helm chart for the tests on real pods.

/** Continues the guide's binding, because the default canary and bake take seven minutes for each edit. */
export const SHORT_WAITS = `      secret: shop-secrets
      canary: { for: 30s }
setup:
  manifests:
    - apiVersion: konorkestra/v1
      kind: Policy
      metadata: { name: clusters }
      spec: { uses: guarded-strict, with: { bake: 30s } }
    - apiVersion: konorkestra/v1
      kind: Group
      metadata: { name: shop-prod }
      spec: { sets: [/shop/shop-config], policy: clusters, nodes: { cluster: konor-sync }, processes: [kube-sync] }
`

/** Declares the shop for a team that keeps its ConfigMap. */
export const FOLLOWING_VALUES = `
sync:
  bindings:
    - group: shop
      namespace: web
      configMap: shop
      follow: /shop/config
      canary: { for: 30s, scrape: 8080/metrics }
setup:
  manifests:
    - apiVersion: konorkestra/v1
      kind: Namespace
      metadata: { path: /shop }
      spec: { approvals: 0, roles: { admin: [shop], viewer: [konor-sync] } }
    - apiVersion: konorkestra/v1
      kind: Policy
      metadata: { name: shop, namespace: /shop }
      spec: { uses: guarded-strict, with: { bake: 30s } }
    - apiVersion: konorkestra/v1
      kind: Group
      metadata: { name: shop, namespace: /shop }
      spec: { sets: [/shop/config], policy: shop, nodes: { cluster: konor-sync }, processes: [kube-sync] }
`
