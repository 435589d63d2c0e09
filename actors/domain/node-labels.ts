/** Maximum number of labels per token, per selector and per node. */
export const BOUND_LABELS_MAX = 32

/**
 * Labels scoped to one Namespace. Tokens bind them to nodes, and groups select nodes by them. `role=web` in one
 * Namespace is unrelated to `role=web` in another.
 */
export type NodeLabels = {
  /** Never empty. */
  readonly labels: Readonly<Record<string, string>>
  /** Absent for cluster-level nodes. */
  readonly namespace?: string
}

/** Returns whether a selector matches a node with these token labels. */
export function selects(selector: NodeLabels | undefined, bound: NodeLabels | undefined): boolean {
  if (selector === undefined || bound === undefined || selector.namespace !== bound.namespace) return false
  return Object.entries(selector.labels).every(([key, value]) => bound.labels[key] === value)
}

export function isSameSelector(one: NodeLabels | undefined, other: NodeLabels | undefined): boolean {
  return one === other || (selects(one, other) && selects(other, one))
}

/** Merges a new token's labels into a node's labels in the same Namespace. The newer token wins. */
export function mergeTokenLabels(before: NodeLabels | undefined, token: NodeLabels): NodeLabels {
  return { ...token, labels: { ...before?.labels, ...token.labels } }
}

/** Formats labels as `role=web,zone=eu` or `role=web of /teams/shop`. */
export function labelsText({ labels, namespace }: NodeLabels): string {
  const pairs = Object.keys(labels)
    .sort()
    .map(key => `${key}=${labels[key]}`)
  return namespace === undefined ? pairs.join() : `${pairs.join()} of ${namespace}`
}
