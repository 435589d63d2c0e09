import { subscriptionAddress } from '../../actors/domain/addresses.ts'
import { digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import type { GroupReport, ProgressPhase } from '../../actors/domain/report.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import { decodeToken, type Token } from '../../actors/domain/token.ts'
import { groupDesiredStateOf, narrowToNode } from '../../runtime/server/central/link-host/desired-state.ts'
import { livenessInput, redeemInput, reportInput } from '../../runtime/server/central/link-host/inputs.ts'
import { inputOf } from '../../runtime/core/leader/input-of.ts'
import type { Leader } from '../../runtime/core/leader/leader.ts'

const ZONES = ['eu-1', 'eu-2', 'us-1', 'us-2', 'ap-1', 'ap-2'] as const
/** The rejection reason of a node's process. */
export const REJECTION_REASON = 'rate-limit 250 is more than the pool of 200 connections allows'
/** Maximum number of nodes that join or report concurrently. */
export const NODES_AT_ONCE_MAX = 250
const POLL_INTERVAL_MS = 40

export interface NodeBehavior {
  /** Whether a node rejects a candidate, given how many nodes were offered it before. By default none does. */
  readonly refuses?: (turn: number) => boolean
  /** How long the slowest node takes for each step of a rollout. */
  readonly stepMs?: number
}

interface SimulatedNode {
  readonly name: string
  /** Its share of `stepMs`. */
  readonly slowness: number
  runs: Generation | null
  seenRevision: number
  reports: number
  /** Its upcoming reports, in order. */
  next: { readonly dueMs: number; readonly of: Generation; readonly phase: ProgressPhase }[]
}

/**
 * The simulated nodes of one group, each with the process `billing`. They submit inputs directly to the leader, as
 * central's links would, because 10,000 encrypted links with heartbeats take minutes to open.
 */
export class FleetNodes {
  /** The nodes that have rejected a revision. */
  readonly refusing: string[] = []
  readonly #leader: Leader
  readonly #group: string
  readonly #behavior: NodeBehavior
  readonly #nodes = new Map<string, SimulatedNode>()
  /** The number of nodes that were offered each revision. */
  readonly #offerCounts = new Map<number, number>()
  #timer: NodeJS.Timeout | undefined
  #polling: Promise<void> | undefined
  #seenSeq = 0
  #exits = 0

  constructor(leader: Leader, group: string, behavior: NodeBehavior) {
    this.#leader = leader
    this.#group = group
    this.#behavior = behavior
  }

  /** Joins `count` more nodes with a token. They run the committed revision. */
  async join(token: string, count: number): Promise<void> {
    const first = this.#nodes.size
    await Promise.all(Array.from({ length: count }, (_, at) => this.#joinOne(decodeToken(token), first + at)))
  }

  /** Makes the nodes follow their desired state from now on. */
  start(): void {
    this.#timer = setInterval(() => {
      this.#polling ??= this.#poll().finally(() => (this.#polling = undefined))
    }, POLL_INTERVAL_MS)
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#polling
  }

  /** Takes these nodes offline and stops their reports. */
  async lose(names: readonly string[]): Promise<void> {
    for (const name of names) this.#nodes.delete(name)
    await this.#leader.submitFact(livenessInput(names.map(node => ({ node, to: 'offline' }))))
  }

  async crashLoop(): Promise<void> {
    this.#exits += 3
    for (const node of this.#nodes.values())
      if (node.runs !== null) await this.#report(node, node.runs, 'applied')
  }

  async #joinOne({ id, secret }: Token, index: number): Promise<void> {
    const zone = ZONES[index % ZONES.length] ?? ''
    const name = `${zone}-web-${Math.floor(index / ZONES.length) + 1}`
    const key = digestOfBytes(Buffer.from(name))
    const slowness = (1 + ((index * 37) % 100)) / 100
    const node: SimulatedNode = { name, slowness, runs: null, seenRevision: 0, reports: 0, next: [] }
    this.#nodes.set(name, node)
    await this.#leader.submitFact(redeemInput({ t: 'redeem', token: id, secret, name }, key))
    const labels = { zone, tier: index % 5 === 0 ? 'edge' : 'core' }
    const hello = { key, labels, platform: {}, version: index % 7 === 6 ? '0.9.0' : '1.0.0' }
    await this.#leader.submitFact(inputOf({ principal: `node/${name}`, scopes: ['node'] }, 'hello', hello))
    const { committed } = groupDesiredStateOf(this.#leader.view, this.#group)
    node.seenRevision = committed?.revision ?? 0
    if (committed !== null) await this.#report(node, committed, 'applied')
  }

  async #poll(): Promise<void> {
    const { position } = this.#leader
    if (position.seq !== this.#seenSeq) this.#readDesiredState()
    this.#seenSeq = position.seq
    const nowMs = performance.now()
    const due = [...this.#nodes.values()].filter(({ next }) => (next[0]?.dueMs ?? Infinity) <= nowMs)
    await Promise.all(
      due.slice(0, NODES_AT_ONCE_MAX).flatMap(node => {
        const step = node.next.shift()
        return step === undefined ? [] : [this.#report(node, step.of, step.phase)]
      }),
    )
  }

  #readDesiredState(): void {
    const { view } = this.#leader
    const { refuses, stepMs = 300 } = this.#behavior
    const desired = groupDesiredStateOf(view, this.#group)
    for (const node of this.#nodes.values()) {
      const record = view.get(subscriptionAddress(this.#group, node.name))
      const { candidate, committed } = narrowToNode(desired, record, null)
      const of = candidate ?? committed
      if (of === null || of.revision <= node.seenRevision) continue
      node.seenRevision = of.revision
      const turn = this.#offerCounts.get(of.revision) ?? 0
      this.#offerCounts.set(of.revision, turn + 1)
      const isRefusing = candidate !== null && refuses?.(turn) === true
      if (isRefusing) this.refusing.push(node.name)
      const phases = ['staged', 'activated', isRefusing ? 'rejected' : 'applied'] as const
      const dueAt = (step: number): number => performance.now() + (step + 1) * stepMs * node.slowness
      node.next = phases.map((phase, step) => ({ dueMs: dueAt(step), of, phase }))
    }
  }

  async #report(node: SimulatedNode, of: Generation, phase: ProgressPhase): Promise<void> {
    if (phase === 'applied') node.runs = of
    const served = phase === 'activated' ? of : node.runs
    const isRefused = phase === 'rejected'
    const how = isRefused
      ? ({ state: 'refused', said: REJECTION_REASON } as const)
      : ({ state: 'running' } as const)
    const revision = node.runs?.revision ?? null
    const report: GroupReport = {
      group: this.#group,
      active: served?.revision ?? null,
      digest: served?.digest ?? null,
      activation: ++node.reports,
      progress: {
        revision: of.revision,
        phase,
        ...(isRefused && { reason: `billing: ${REJECTION_REASON}` }),
      },
      fallback: null,
      processes: 1,
      programs: [
        {
          process: 'billing',
          ...(this.#exits > 0 && { exits: this.#exits }),
          instance: '1',
          revision,
          sinceMs: Date.now(),
          ...how,
        },
      ],
    }
    await this.#leader.submitFact(
      reportInput({ t: 'report', seq: node.reports, groups: [report] }, node.name),
    )
  }
}
