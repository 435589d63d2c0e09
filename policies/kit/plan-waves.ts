// Expands a list of waves for the nodes of a group. Nodes join, leave and change labels, so each selection plans again.

import {
  type EachWave,
  isEachWave,
  isRepeating,
  isStepWave,
  type ResolvedWave,
  type StepWave,
  type WaveList,
  type WavePosition,
} from '../../actors/domain/cohort.ts'
import { chooseNodes, countOf, type EligibleNode, labelOf, matching } from './choose-nodes.ts'

export interface PlannedWave extends ResolvedWave {
  /** The number of online nodes that the wave adds. */
  readonly adds: number
}

interface Progress {
  readonly nodes: readonly EligibleNode[]
  readonly salt: string
  /** The nodes of the waves so far. */
  readonly offered: Set<string>
}

/**
 * Yields the waves after the position `after`, and adds their nodes to `offered`. An earlier repeating wave that has
 * nodes again comes first, so a replica that reconnects still precedes the primary.
 */
export function* planWaves(
  { waves, hasRest }: WaveList,
  progress: Progress,
  after: WavePosition = { entry: -1 },
): Generator<PlannedWave, undefined> {
  const { nodes, salt, offered } = progress
  const add = (some: readonly EligibleNode[]): number => {
    const added = waitingAmong(some, offered)
    for (const { name } of added) offered.add(name)
    return added.length
  }
  for (const [entry, wave] of waves.entries()) {
    const position = entry <= after.entry ? after : { entry }
    if (isStepWave(wave)) {
      for (const { to, some } of stepsOf(wave, progress))
        yield { to, position, kind: 'repeated', adds: add(some) }
    } else if (isEachWave(wave)) {
      const isAhead = (value: string): boolean =>
        position.entry === entry && (position.value === undefined || value > position.value)
      for (const [value, some] of valuesOf(wave, progress, isAhead)) {
        const to = { where: { [wave.each]: value } }
        yield {
          to,
          position: isAhead(value) ? { entry, value } : position,
          kind: 'repeated',
          adds: add(some),
        }
      }
    } else if (entry > after.entry) {
      const { members } = chooseNodes(nodes, { to: wave, salt, members: [...offered] })
      const chosen = new Set(members)
      const adds = add(nodes.filter(({ name }) => members === null || chosen.has(name)))
      // In `[{ each: zone }, 100%]`, the second wave exists only for nodes without a zone.
      if (adds > 0 || offered.size === 0 || !waves.slice(0, entry).some(isRepeating))
        yield { to: wave, position, kind: 'listed', adds }
    }
  }
  if (!hasRest) return
  const rest = restOf(waves.length, offered)
  const adds = add(nodes)
  if (adds > 0) yield { ...rest, adds }
}

/** Returns the wave for an offer. The nodes that the policy expected may be gone, so it can be empty. */
export function nextWave(list: WaveList, progress: Progress, after?: WavePosition): ResolvedWave {
  const { length } = list.waves
  const none: ResolvedWave = { to: 0, position: after ?? { entry: 0 }, kind: 'repeated' }
  const { to, position, kind } =
    planWaves(list, progress, after).next().value ?? (list.hasRest ? restOf(length, progress.offered) : none)
  return { to, position, kind }
}

/** If no earlier wave had a node, nothing has tested the candidate. The rest then bakes like a listed wave. */
function restOf(entry: number, offered: ReadonlySet<string>): ResolvedWave {
  return { to: '100%', position: { entry }, kind: offered.size === 0 ? 'listed' : 'rest' }
}

function* stepsOf({ where, step }: StepWave, { nodes, offered }: Progress) {
  const pool = nodes.filter(matching(where)).filter(({ isLate, isExcused }) => !isLate && !isExcused)
  const to = { ...(where && { where }), step: countOf(pool, step) }
  const waiting = waitingAmong(pool, offered)
  if (mustWaitFor(pool, offered)) yield { to, some: [] }
  for (let at = 0; at < waiting.length; at += to.step) yield { to, some: waiting.slice(at, at + to.step) }
}

/**
 * Returns the label values that need a wave: those ahead, and then earlier ones that no wave has tested. A new node
 * does not repeat a tested value, or autoscaling would prevent the commit.
 */
function valuesOf({ each }: EachWave, { nodes, offered }: Progress, isAhead: (value: string) => boolean) {
  const byValue = new Map<string, EligibleNode[]>()
  for (const node of nodes) {
    const value = labelOf(node, each)
    if (value === undefined || node.isExcused) continue
    if (!byValue.has(value)) byValue.set(value, [])
    byValue.get(value)?.push(node)
  }
  const all = [...byValue].sort(([a], [b]) => (a < b ? -1 : 1))
  if (mustWaitFor([...byValue.values()].flat(), offered)) return all.slice(0, 1)
  const open = all.filter(([, some]) => waitingAmong(some, offered).some(({ isLate }) => !isLate))
  return [
    ...open.filter(([value]) => isAhead(value)),
    ...open.filter(([value, some]) => !isAhead(value) && !some.some(({ name }) => offered.has(name))),
  ]
}

/** If the nodes that must go first are all offline, a later wave must not become the canary. */
function mustWaitFor(pool: readonly EligibleNode[], offered: ReadonlySet<string>): boolean {
  return offered.size === 0 && pool.length > 0 && pool.every(({ offline }) => offline)
}

function waitingAmong(nodes: readonly EligibleNode[], offered: ReadonlySet<string>): readonly EligibleNode[] {
  return nodes.filter(({ name, offline }) => !offline && !offered.has(name))
}
