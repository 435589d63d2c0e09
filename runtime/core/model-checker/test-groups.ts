import type { ProcessPresence } from '../../../actors/domain/counts.ts'

type Labels = Readonly<Record<string, string>>

/** A node's setup at the start of a rollout. */
export interface TestNode {
  readonly node: string
  readonly labels: Labels
  /** Defaults to a running process. */
  readonly programs?: ProcessPresence
  /** Its process may exit and return. */
  readonly mayRestart?: boolean
  /** Its process may hang, restart or crash in a loop. Such a node never goes offline, which keeps the search small. */
  readonly isUnstable?: boolean
  /**
   * A `broken` node is unhealthy before the offer, and may recover. A `young` node's process may lack uptime when it
   * applies the candidate. These and `steady` nodes have no other fault, which keeps the search small.
   */
  readonly role?: 'steady' | 'broken' | 'young'
}

/** The test groups that a policy is checked with. */
export interface TestGroups {
  /** The group with the clearest counterexamples comes first. */
  readonly all: readonly (readonly TestNode[])[]
  /** Whether a node's labels still matter after it is chosen, because an offer counts nodes per label value. */
  readonly keepsLabels: boolean
  /** A group that illustrates the waves. It is empty if they are plain amounts. */
  readonly sample: readonly TestNode[]
}

/** Maximum number of selectors that get their own node. States behind further selectors are reported as unreached. */
const SELECTORS_MAX = 8

/**
 * Builds test groups in which each condition that a policy can test is true for some nodes and false for others. Each
 * `where` selector gets groups with zero, one and two matching nodes, and a `perLabel` or `each` gets two values.
 * Also adds small groups: empty, one node, no processes, some processes, and processes that exit, hang or restart.
 * The last two have a node that is already broken, and young processes.
 * @param definition the statechart and its options.
 */
export function testGroupsFor(definition: unknown, size: number): TestGroups {
  const selectors = distinct(fieldsIn(definition, 'where').filter(isLabels)).slice(0, SELECTORS_MAX)
  const spread = distinct(
    ['perLabel', 'each']
      .flatMap(name => fieldsIn(definition, name))
      .filter(label => typeof label === 'string'),
  )
  const labelled = (labels: readonly Labels[], count: number): readonly TestNode[] =>
    Array.from({ length: count }, (_, place) => ({
      node: `n${place + 1}`,
      labels: {
        ...Object.fromEntries(spread.map(label => [label, place % 2 === 0 ? 'a' : 'b'])),
        ...labels[place],
      },
    }))
  const filled = (labels: readonly Labels[]) => labelled(labels, Math.max(size, labels.length + 1))
  const plain = (count: number) =>
    Array.from({ length: count }, (_, place) => ({ node: `n${place + 1}`, labels: {} }))
  const pair = labelled([Object.assign({}, ...selectors.toReversed()) as Labels], 2)
  const all = [
    filled(selectors),
    // A node count selects by name, so also try a group whose first node has different labels.
    filled(selectors).map((one, place, nodes) => ({ ...one, labels: nodes.at(-1 - place)?.labels ?? {} })),
    ...selectors.map(twice => labelled([...selectors, twice], selectors.length + 2)),
    ...selectors.map(missing => filled(selectors.filter(one => one !== missing))),
    plain(size),
    pair.slice(0, 1),
    [],
    pair.map(one => ({ ...one, programs: 'none' as const })),
    pair.map((one, place) => (place === 0 ? one : { ...one, programs: 'none' as const })),
    pair.map(one => ({ ...one, mayRestart: true })),
    pair.map(one => ({ ...one, isUnstable: true })),
    filled(selectors).map((one, place, { length }): TestNode => ({
      ...one,
      role: place === length - 1 ? 'broken' : 'steady',
    })),
    filled(selectors).map((one, place, { length }): TestNode => ({
      ...one,
      role: place >= length - 2 ? 'young' : 'steady',
    })),
  ]
  const amounts = ['count', 'step'].flatMap(name => fieldsIn(definition, name))
  const isPlain = selectors.length + spread.length + amounts.length === 0
  return {
    all: distinct(all),
    sample: isPlain ? [] : filled(selectors.flatMap(one => [one, one])),
    keepsLabels: spread.length + amounts.length > 0,
  }
}

/** Returns the first line of a trace. It describes the group unless the group is plain and has the default size. */
export function openingOf(group: readonly TestNode[], size: number): string {
  const names = group.map(describeTestNode)
  if (group.length === size && names.every((name, place) => name === group[place]?.node))
    return 'a rollout starts'
  return `a rollout starts in a group ${group.length === 0 ? 'without nodes' : `of ${names.join(', ')}`}`
}

export function describeTestNode({ node, labels, programs, role }: TestNode): string {
  const marks = Object.entries(labels).map(([label, value]) => `${label}=${value}`)
  if (programs === 'none') marks.push('no process')
  if (role === 'broken') marks.push('already unhealthy')
  return marks.length === 0 ? node : `${node} (${marks.join(', ')})`
}

/** Returns the values of all fields with this name, at any depth. */
function fieldsIn(value: unknown, name: string): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => [
    ...(key === name ? [inner] : []),
    ...fieldsIn(inner, name),
  ])
}

function isLabels(value: unknown): value is Labels {
  return (
    typeof value === 'object' && value !== null && Object.values(value).every(one => typeof one === 'string')
  )
}

function distinct<T>(values: readonly T[]): T[] {
  return [...new Map(values.map(value => [JSON.stringify(value), value])).values()]
}
