// Remembers when the processes of each node crashed or stopped working. The histories are in memory. After a restart
// of central, an alert that is already raised gives them their start.

import { type Address, hasKind } from '../../../actors/domain/address.ts'
import { groupAddress } from '../../../actors/domain/addresses.ts'
import { works, worksNow } from '../../../actors/domain/process-health.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { contextAt, liveContexts } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import { alertedFailure, isCommitted } from '../../core/leader/suspected-change.ts'
import { followersOf } from '../../core/leader/waves/wave-outlook.ts'
import { afterUndo, type ProcessHistory, resumedHistory, withSample } from './anomalies/failing-process.ts'
import { type GroupFacts, groupFacts, stateOf } from './process-states.ts'

/** Maximum number of process names with a history, per node and group. */
const PROCESSES_MAX = 64
const NONE: ReadonlyMap<string, never> = new Map<string, never>()

export interface NodeHistory extends Pick<SubscriptionContext, 'active'> {
  readonly exits: ReadonlyMap<string, number>
  readonly processes: ReadonlyMap<string, ProcessHistory>
}

interface GroupHistory {
  readonly nodes: Map<string, NodeHistory>
  /** As of the last evaluation. A report must not cause a scan of all nodes. */
  readonly working: GroupFacts['working']
}

export class NodeHistories {
  readonly #groups = new Map<string, GroupHistory>()

  /** Crashes from before the start have no known time, so they count only for an alert that is already raised. */
  constructor(view: StateView, nowMs: number, wallMs: number) {
    for (const group of liveContexts(view.list('group'))) {
      const failure = alertedFailure(view, group)
      const members = followersOf(view, group.name)
      const facts = groupFacts(view, group, members, wallMs)
      const nodes = members.map(sub => {
        const { node, active, known = [], exits: counts = {} } = sub
        const exits = new Map(Object.entries(counts))
        const processes = new Map(
          failure &&
            known.map(({ process }) => {
              const sample = {
                crashes: exits.get(process) ?? 0,
                state: stateOf(facts, sub, process),
                revision: undefined,
              }
              return [process, resumedHistory(sample, failure.onset, failure.crashIntervalMs, nowMs)]
            }),
        )
        return [node, { active, exits, processes }] as const
      })
      this.#groups.set(group.name, { nodes: new Map(nodes), working: facts.working })
    }
  }

  /** Reads each report when it is recorded, because only then is the revision of a crash known. */
  observe(view: StateView, changed: Iterable<Address>, nowMs: number, wallMs: number): void {
    for (const address of changed) {
      const sub = hasKind(address, 'sub') ? contextAt(view, address) : undefined
      const group = sub && contextAt(view, groupAddress(sub.group))
      if (sub === undefined || group === undefined) continue
      const { nodes, working } = this.#groups.get(sub.group) ?? emptyHistory()
      this.#groups.set(sub.group, { nodes, working })
      nodes.set(sub.node, nextHistory(nodes.get(sub.node), { view, group, wallMs, working }, sub, nowMs))
    }
  }

  /** Advances the histories of a group to `nowMs`, and drops those of nodes that have left it. */
  advance(
    facts: GroupFacts,
    members: readonly SubscriptionContext[],
    undoneIn: Revision | undefined,
    nowMs: number,
  ): ReadonlyMap<string, NodeHistory> {
    const before = this.#groups.get(facts.group.name)?.nodes
    const nodes = new Map(
      members.map(sub => {
        const next = nextHistory(before?.get(sub.node), facts, sub, nowMs)
        return [sub.node, undoneIn === undefined ? next : withoutRepaired(next, sub, undoneIn, nowMs)]
      }),
    )
    this.#groups.set(facts.group.name, { nodes, working: facts.working })
    return nodes
  }

  forgetSymptoms(group: string): void {
    const { nodes } = this.#groups.get(group) ?? emptyHistory()
    for (const [node, one] of nodes) nodes.set(node, { ...one, processes: NONE })
  }

  keepOnly(groups: ReadonlySet<string>): void {
    for (const group of this.#groups.keys()) if (!groups.has(group)) this.#groups.delete(group)
  }
}

function emptyHistory(): GroupHistory {
  return { nodes: new Map(), working: new Set() }
}

function nextHistory(
  before: NodeHistory | undefined,
  facts: GroupFacts,
  sub: SubscriptionContext,
  nowMs: number,
): NodeHistory {
  const [{ group }, { active, known = [], exits: counts, faults = [] }] = [facts, sub]
  const exits = counts === undefined ? NONE : new Map(Object.entries(counts))
  const hasProblem = exits.size > 0 || !known.every(works)
  if (before === undefined || (!hasProblem && before.processes.size === 0))
    return { active, exits, processes: NONE }
  // One report may have both a crash on a candidate and the fallback from it.
  const revision =
    active !== null && isCommitted(group, active) && isCommitted(group, before.active) ? active : undefined
  const processes = new Map<string, ProcessHistory>()
  for (const process of new Set([...before.processes.keys(), ...known.map(one => one.process)])) {
    const crashes = Math.max(0, (exits.get(process) ?? 0) - (before.exits.get(process) ?? 0))
    const state = stateOf(facts, sub, process)
    // A candidate does not explain a stop that preceded it, and several may follow each other.
    const committed = group.committed?.revision ?? 0
    const isOldStop =
      (state === 'missing' || state === 'overdue') &&
      crashes === 0 &&
      (active ?? 0) > committed &&
      faults.some(one => one.process === process && one.since <= committed)
    const reason = known.find(one => one.process === process && one.said !== undefined)?.said
    const sample = { crashes, state, reason, revision: isOldStop ? committed : revision }
    const next = withSample(before.processes.get(process) ?? {}, sample, nowMs)
    if ((next.loop ?? next.unhealthy) !== undefined && processes.size < PROCESSES_MAX)
      processes.set(process, next)
  }
  return { active, exits, processes }
}

function withoutRepaired(
  history: NodeHistory,
  { known = [] }: SubscriptionContext,
  undoneIn: Revision,
  nowMs: number,
): NodeHistory {
  const processes = [...history.processes].map(([name, one]) => {
    const isWorking = known.filter(({ process }) => process === name).every(worksNow)
    return [name, afterUndo(one, undoneIn, isWorking, nowMs)] as const
  })
  return { ...history, processes: new Map(processes) }
}
