import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import {
  type Amount,
  type Cohort,
  isAmount,
  isStepWave,
  type StepWave,
  type WaveSize,
} from '../../actors/domain/cohort.ts'
import type { ProcessPresence } from '../../actors/domain/counts.ts'

/** The fields of a node that cohort selection uses. */
export interface EligibleNode {
  readonly name: string
  /** The node joined too late to cause another repetition of a wave. */
  readonly isLate?: boolean
  /** True if the node is not offline, or was offered the candidate before it went offline. */
  readonly counts: boolean
  readonly offline: boolean
  /** Whether the processes that read the group are running. */
  readonly programs: ProcessPresence
  /** In a group with overrides, whether the candidate changes this node's values. */
  readonly isAffected?: boolean
  /** A suspect node ranks last. If it is dead, the wave would count it as lost. */
  readonly isSuspect?: boolean
  /** The node was broken before the offer, so only a wave of all nodes includes it. */
  readonly isExcused?: boolean
  /** The node is a cluster whose workloads have no pods. */
  readonly isIdle?: boolean
  labels(): Readonly<Record<string, string>>
}

/**
 * Selects the nodes for an offer: the existing members, plus as many more as needed. Nodes are ranked by a hash of
 * salt and name, so the order is stable as nodes join and leave. A 10% wave is a subset of the following 25% wave.
 * Offline nodes are skipped until they reconnect.
 *
 * A count prefers nodes with running processes. A percentage applies separately to nodes with and without processes,
 * because 10% of all nodes could include every node that has one. `perLabel` repeats this for each label value and
 * never selects a node without the label.
 *
 * Affected nodes rank first. A wave without one would prove nothing, so it gains one, even from outside its reach.
 * A wave of idle clusters gains one with pods in the same way.
 * A repeated wave never does, because its order is the purpose of the policy.
 * @param passed only for a repeated wave: the members of the earlier waves.
 */
export function chooseNodes(
  nodes: readonly EligibleNode[],
  { to, control, salt, members: before }: Pick<Cohort, 'to' | 'control' | 'salt' | 'members'>,
  passed?: readonly string[],
): Pick<Cohort, 'members' | 'controls' | 'wanted'> {
  if (before === null || to === '100%') return { members: null, controls: [], wanted: nodes.length }
  const rankedWith = (programs: ProcessPresence) =>
    orderOf(salt)(nodes.filter(one => one.programs === programs && one.isExcused !== true))
  const there = [rankedWith('running'), rankedWith('none')]
  // Nodes with a missing process cannot evaluate the candidate, so they wait for the last wave, which includes all
  // nodes. If they exceed a third of the group, that wave would be too large a step.
  const online = nodes.filter(({ offline }) => !offline)
  const missing = online.filter(one => one.programs === 'missing' && one.isExcused !== true)
  const mayWait = there.flat().length > 0 && 3 * missing.length <= online.length
  const lists = mayWait && !selectsByLabel(to) && !isStepWave(to) ? there : [...there, rankedWith('missing')]
  const amount = amountOf(to)
  const known = new Set(before)
  const parts = isStepWave(to)
    ? [stepPoolOf(to, lists, known, new Set(passed))]
    : poolsOf(to, lists).flatMap(some => (typeof amount === 'string' ? some : [some.flat()]))
  for (const part of parts) for (const { name } of nodesToAdd(part, to, known)) known.add(name)
  const affected = [...there.flat(), ...(lists[2] ?? [])].filter(one => one.isAffected === true && one.counts)
  const witness = affected.find(({ name }) => known.has(name)) ?? affected.find(({ offline }) => !offline)
  if (witness !== undefined && passed === undefined) known.add(witness.name)
  const isIdle =
    nodes.some(one => one.isIdle && known.has(one.name)) && !there[0]?.some(one => known.has(one.name))
  const substitute = isIdle && passed === undefined ? there[0]?.find(({ offline }) => !offline) : undefined
  if (substitute !== undefined) known.add(substitute.name)
  return {
    members: [...known].sort(),
    controls: control === undefined ? [] : controlsOf(lists, control, known),
    wanted: parts.reduce(
      (sum, part) => sum + countOf(part, amount),
      isStepWave(to) ? (passed?.length ?? 0) : 0,
    ),
  }
}

/** Returns the nodes in the order in which steps select them. */
export function inSelectionOrder(nodes: readonly EligibleNode[], salt: string): readonly EligibleNode[] {
  const ranked = orderOf(salt)(nodes)
  return ['running', 'none', 'missing'].flatMap(status =>
    ranked.filter(({ programs }) => programs === status),
  )
}

/** Nodes in selection order, with one list per process status. */
type RankedLists = readonly (readonly EligibleNode[])[]

/**
 * Returns the pools that a reach draws from: all nodes, the nodes that match its labels, or one pool per label value.
 */
function poolsOf(to: WaveSize, lists: RankedLists): readonly RankedLists[] {
  if (typeof to !== 'object') return [lists]
  if (selectsByLabel(to)) return [[lists.flat().filter(matching(to.where))]]
  if (!('perLabel' in to)) return [lists]
  const byValue = new Map<string, EligibleNode[][]>()
  for (const [index, list] of lists.entries())
    for (const node of list) {
      const value = labelOf(node, to.perLabel)
      if (value === undefined) continue
      const own = byValue.get(value) ?? lists.map((): EligibleNode[] => [])
      own[index]?.push(node)
      byValue.set(value, own)
    }
  return [...byValue.values()]
}

/** A step counts only its own members. They stay in its pool when their labels change, so that it does not grow. */
function stepPoolOf(
  { where }: StepWave,
  lists: RankedLists,
  known: ReadonlySet<string>,
  passed: ReadonlySet<string>,
): readonly EligibleNode[] {
  return lists
    .flat()
    .filter(node => (known.has(node.name) ? !passed.has(node.name) : !node.isLate && matching(where)(node)))
}

export function labelOf(node: EligibleNode, label: string): string | undefined {
  const labels = node.labels()
  return Object.hasOwn(labels, label) ? labels[label] : undefined
}

function nodesToAdd(
  list: readonly EligibleNode[],
  to: WaveSize,
  known: ReadonlySet<string>,
): readonly EligibleNode[] {
  const others = list.filter(({ name }) => !known.has(name))
  if (selectsByLabel(to) && amountOf(to) === '100%') return others
  const there = list.filter(({ name, counts }) => counts && known.has(name)).length
  return others.filter(({ offline }) => !offline).slice(0, Math.max(0, countOf(list, amountOf(to)) - there))
}

/** Selects controls from the end of the order, which gets the candidate last. Prefers nodes with running processes. */
function controlsOf(lists: RankedLists, control: WaveSize, known: ReadonlySet<string>): string[] {
  // Control nodes come from the end of a pool, and a pool by labels includes the nodes without a process.
  const chosen = poolsOf(control, selectsByLabel(control) ? lists.toReversed() : lists).flatMap(some => {
    const comparable = some.find(list => list.length > 0) ?? []
    const rest = comparable.filter(({ name, offline }) => !offline && !known.has(name))
    return rest.slice(Math.max(0, rest.length - countOf(comparable, amountOf(control))))
  })
  return chosen.map(({ name }) => name).sort()
}

function selectsByLabel(to: WaveSize): to is Extract<WaveSize, { readonly where: unknown }> {
  return typeof to === 'object' && 'where' in to
}

function amountOf(to: WaveSize): Amount {
  if (typeof to !== 'object') return to
  if (isStepWave(to)) return to.step
  return 'count' in to && isAmount(to.count) ? to.count : '100%'
}

/** A percentage rounds up, so it selects at least one node. */
export function countOf({ length }: readonly EligibleNode[], amount: Amount): number {
  const count = typeof amount === 'number' ? amount : Math.ceil((length * Number.parseInt(amount, 10)) / 100)
  return Math.min(length, count)
}

export function matching(where: Readonly<Record<string, string>> = {}) {
  return (node: EligibleNode): boolean => {
    const labels = node.labels()
    return Object.entries(where).every(([label, value]) => labels[label] === value)
  }
}

/** Returns a function that sorts nodes into selection order. */
export function orderOf(salt: string) {
  return <One extends EligibleNode>(nodes: readonly One[]): One[] =>
    nodes
      .map(node => ({ node, place: digestOfBytes(Buffer.from(`${salt}/${node.name}`)) }))
      .sort(
        (a, b) =>
          Number(b.node.isAffected === true) - Number(a.node.isAffected === true) ||
          Number(a.node.isSuspect === true) - Number(b.node.isSuspect === true) ||
          (a.place < b.place ? -1 : 1),
      )
      .map(({ node }) => node)
}
