// Follows a service of `konor run --join` across its containers. Each is a node of its own, and may live for only a
// second. A container that ends uncleanly therefore forms a chain with its successors, and the chain has one history.

import { nodeAddress } from '../../../actors/domain/addresses.ts'
import { LOOP_GAP_MAX_MS, START_MAX_MS, worksNow } from '../../../actors/domain/process-health.ts'
import type { Revision } from '../../../actors/domain/revision.ts'
import type { SubscriptionContext } from '../../../actors/subscription/statechart.ts'
import { nodeStateOf } from '../../core/kernel/actor-record.ts'
import type { StateView } from '../../core/kernel/kernel-state.ts'
import {
  type ProcessHistory,
  type ProcessSample,
  symptomsOf,
  withSample,
} from './anomalies/failing-process.ts'

/** A container without a successor counts as failing for this long. */
const FAILING_MS_MAX = 15 * 60_000
/** A loop needs three ends, and so two gaps. */
const KEPT_MS = 2 * LOOP_GAP_MAX_MS
/** Maximum number of ended containers per group. The oldest are dropped first. */
const ENDED_MAX = 1_024
const KILLED = 'its container was killed or cut off'

/** One start of `konor run --join`. Times are monotonic. */
interface Container {
  readonly id: string
  readonly node: string
  readonly process: string
  readonly joinedMs: number
  /** Also set while its node is only suspect. */
  readonly endedMs: number | undefined
  readonly isStopping: boolean
  /** The last period in which its process worked. */
  readonly worked: { readonly fromMs: number; readonly toMs?: number } | undefined
  /** The committed revision that it runs. Undefined on a candidate. */
  readonly revision: Revision | undefined
  readonly reason: string | undefined
  /** What its process did while the container lived. */
  readonly own: ProcessHistory | undefined
}

/** The last container of a chain, with the history of the whole chain. */
export interface Chain {
  readonly node: string
  readonly process: string
  readonly hasEnded: boolean
  readonly works: boolean
  readonly history: ProcessHistory
}

/** The containers of one group. They are in memory only. */
export class GroupContainers {
  readonly #byId = new Map<string, Container>()
  readonly #idOf = new Map<string, string>()

  /** Call for each report and each evaluation. Ignores a node that is no container. */
  record(
    view: StateView,
    { node, known = [], offline }: SubscriptionContext,
    {
      revision,
      histories,
    }: { revision: Revision | undefined; histories: ReadonlyMap<string, ProcessHistory> },
    nowMs: number,
  ): void {
    const main = known.find(one => !one.unlisted) ?? known[0]
    const id = main?.container ?? this.#idOf.get(node)
    if (id === undefined) return
    const isAlive = !offline && livenessOf(view, node) === 'alive'
    const before = this.#byId.get(id)
    if (before === undefined && !isAlive) return
    const previous = this.#byId.get(this.#idOf.get(node) ?? id)
    // It has restarted with its disk.
    if (previous !== undefined && previous !== before)
      this.#byId.set(previous.id, { ...previous, endedMs: previous.endedMs ?? nowMs })
    const process = main?.process ?? before?.process ?? ''
    const isWorking = known.some(one => one.process === process && worksNow(one))
    this.#idOf.set(node, id)
    this.#byId.set(id, {
      id,
      node,
      process,
      joinedMs: before?.joinedMs ?? nowMs,
      endedMs: isAlive ? undefined : (before?.endedMs ?? nowMs),
      isStopping: main === undefined ? hasExitedCleanly(before) : main.stopping === true,
      worked: workedAfter(before?.worked, isWorking, nowMs),
      revision,
      reason: isWorking ? undefined : (main?.said ?? before?.reason),
      own: isAlive ? histories.get(process) : before?.own,
    })
  }

  /** Drops the containers that ended long ago, and those that a user drained or removed while they ran. */
  prune(members: Pick<ReadonlySet<string>, 'has'>, nowMs: number): void {
    const ended = [...this.#byId.values()].filter(one => one.endedMs !== undefined)
    const excess = new Set(ended.slice(0, Math.max(0, ended.length - ENDED_MAX)))
    this.#drop(one =>
      one.endedMs === undefined ? !members.has(one.node) : excess.has(one) || nowMs - one.endedMs > KEPT_MS,
    )
  }

  forgetEnded(): void {
    this.#drop(one => one.endedMs !== undefined)
  }

  has(node: string): boolean {
    return this.#idOf.has(node)
  }

  hasEnded(node: string): boolean {
    return this.#byId.get(this.#idOf.get(node) ?? '')?.endedMs !== undefined
  }

  /**
   * Returns the chains that go on, or that lack a successor. They are derived again each time, because central may
   * learn of an end only after the successor has come and gone.
   */
  chains(nowMs: number): readonly Chain[] {
    const all = [...this.#byId.values()]
    if (isScaledToZero(all)) return []
    const successors = successorsOf(all)
    const later = new Set(successors.values())
    return [...successors.keys()].flatMap(first => {
      if (later.has(first)) return []
      const chain = [first]
      for (let next = successors.get(first); next !== undefined; next = successors.get(next)) chain.push(next)
      const last = chain.at(-1) ?? first
      const { node, process, endedMs, isStopping } = last
      if (endedMs !== undefined && (isStopping || nowMs - endedMs > FAILING_MS_MAX)) return []
      const works = endedMs === undefined && isUp(last)
      return { node, process, hasEnded: endedMs !== undefined, works, history: historyOf(chain, nowMs) }
    })
  }

  #drop(isDropped: (container: Container) => boolean): void {
    for (const one of this.#byId.values()) {
      if (!isDropped(one)) continue
      this.#byId.delete(one.id)
      if (this.#idOf.get(one.node) === one.id) this.#idOf.delete(one.node)
    }
  }
}

function livenessOf(view: StateView, node: string): string | undefined {
  const record = view.get(nodeAddress(node))
  return record && nodeStateOf(record).liveness
}

/** No container runs, and the last one was asked to stop. */
function isScaledToZero(all: readonly Container[]): boolean {
  const lastMs = all.reduce((latest, { endedMs = Infinity }) => Math.max(latest, endedMs), -Infinity)
  return all.every(({ endedMs, isStopping }) => endedMs !== undefined && (isStopping || endedMs < lastMs))
}

/** A process that `spec.processes` does not list vanishes from the report when it closes its connection. */
function hasExitedCleanly(before: Container | undefined): boolean {
  return before?.isStopping === true || isUp(before)
}

function isUp(container: Container | undefined): boolean {
  return container?.worked !== undefined && container.worked.toMs === undefined
}

function workedAfter(before: Container['worked'], isWorking: boolean, nowMs: number): Container['worked'] {
  if (before === undefined || before.toMs !== undefined) return isWorking ? { fromMs: nowMs } : before
  return isWorking ? before : { ...before, toMs: nowMs }
}

/**
 * Maps each container that ended uncleanly to its successor: the later one that joined closest to that end. One that
 * joined before the end must have worked, as in a deploy. `all` is in the order of joining.
 */
function successorsOf(all: readonly Container[]): ReadonlyMap<Container, Container | undefined> {
  const unclean = all.filter(one => one.endedMs !== undefined && !one.isStopping)
  const free = [...all]
  const successors = new Map<Container, Container | undefined>()
  for (const one of unclean.toSorted((a, b) => (a.endedMs ?? 0) - (b.endedMs ?? 0))) {
    const { joinedMs, endedMs = 0 } = one
    const distanceOf = (other: Container | undefined): number =>
      other === undefined || other.joinedMs <= joinedMs || other.joinedMs < endedMs - START_MAX_MS
        ? Infinity
        : Math.abs(other.joinedMs - endedMs)
    const before = free.findLastIndex(other => other.joinedMs < endedMs && other.worked !== undefined)
    const after = free.findIndex(other => other.joinedMs >= endedMs && other !== one)
    const closest = distanceOf(free[before]) < distanceOf(free[after]) ? before : after
    successors.set(one, distanceOf(free[closest]) <= FAILING_MS_MAX ? free.splice(closest, 1)[0] : undefined)
  }
  return successors
}

/** Replays the chain as one process on one node. Each end is one crash. */
function historyOf(chain: readonly Container[], nowMs: number): ProcessHistory {
  let history: ProcessHistory = {}
  let last: { readonly atMs: number; readonly sample: ProcessSample } | undefined
  const add = (timeMs: number, sample: ProcessSample): void => {
    const atMs = Math.max(timeMs, last?.atMs ?? 0)
    if (last !== undefined) history = continued(history, last.sample, atMs)
    history = withSample(history, sample, atMs)
    last = { atMs, sample }
  }
  for (const [index, { worked, endedMs, revision, reason = KILLED, own }] of chain.entries()) {
    if (index > 0 && worked !== undefined) add(worked.fromMs, { crashes: 0, state: 'healthy', revision })
    if (endedMs === undefined) {
      // The successor's own history covers what it does after it has worked.
      if (last !== undefined) history = continued(history, last.sample, nowMs)
      return history
    }
    add(worked?.toMs ?? endedMs, { crashes: 1, state: 'missing', revision, reason })
    if (own !== undefined && isLasting(own) && !isLasting(history)) history = own
  }
  return last === undefined ? history : continued(history, last.sample, nowMs)
}

/** Returns the history after the state of a sample has lasted until `nowMs`. */
function continued(history: ProcessHistory, sample: ProcessSample, nowMs: number): ProcessHistory {
  const { loop } = history
  const isDown = sample.state !== 'healthy'
  const before = isDown && loop ? { ...history, loop: { ...loop, upSinceMs: nowMs } } : history
  return withSample(before, { ...sample, crashes: 0 }, nowMs)
}

function isLasting(history: ProcessHistory): boolean {
  return symptomsOf(history).some(one => one.isLasting)
}
