/** Labels that one token binds, that one selector asks for, and that tokens together bind to one node. */
export const BOUND_LABELS_MAX = 32

/**
 * Labels among the machines of one namespace: what a token binds to its nodes, and what a group selects nodes by.
 * `role=web` of one namespace has nothing to do with `role=web` of another.
 */
export type NodeLabels = {
  /** Never empty. */
  readonly labels: Readonly<Record<string, string>>
  /** Left out: the machines of the cluster itself. */
  readonly namespace?: string
}

/** Whether a selector takes a node to which tokens bound these labels. */
export function selects(selector: NodeLabels | undefined, bound: NodeLabels | undefined): boolean {
  if (selector === undefined || bound === undefined || selector.namespace !== bound.namespace) return false
  return Object.entries(selector.labels).every(([key, value]) => bound.labels[key] === value)
}

export function isSameSelector(one: NodeLabels | undefined, other: NodeLabels | undefined): boolean {
  return one === other || (selects(one, other) && selects(other, one))
}

/** The labels of a node after one more token of its namespace: the newer token wins. */
export function boundAfter(before: NodeLabels | undefined, token: NodeLabels): NodeLabels {
  return { ...token, labels: { ...before?.labels, ...token.labels } }
}

/** `role=web,zone=eu`, or `role=web of /teams/shop`. */
export function labelsText({ labels, namespace }: NodeLabels): string {
  const pairs = Object.keys(labels)
    .sort()
    .map(key => `${key}=${labels[key]}`)
  return namespace === undefined ? pairs.join() : `${pairs.join()} of ${namespace}`
}
