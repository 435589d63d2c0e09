import { subscriptionAddress } from '../../actors/vocabulary/addresses.ts'
import { digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import type { GroupReport, ProgressPhase } from '../../actors/vocabulary/report.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import { decodeToken, type Token } from '../../actors/vocabulary/token.ts'
import { groupWishOf, shareOf } from '../../runtime/server/central/link-host/desire-of.ts'
import { livenessInput, redeemInput, reportInput } from '../../runtime/server/central/link-host/inputs.ts'
import { inputOf } from '../../runtime/core/leader/input-of.ts'
import type { Leader } from '../../runtime/core/leader/leader.ts'

const ZONES = ['eu-1', 'eu-2', 'us-1', 'us-2', 'ap-1', 'ap-2'] as const
/** What the program of a node says when it refuses. */
export const REFUSAL = 'rate-limit 250 is more than the pool of 200 connections allows'
/** Nodes that join or answer at once. */
export const NODES_AT_ONCE_MAX = 250
const LOOK_INTERVAL_MS = 40

export interface NodeHabits {
  /** Whether a node refuses a candidate, by how many nodes were offered it before. Left out: none does. */
  readonly refuses?: (turn: number) => boolean
  /** How long the slowest node takes for each step of a rollout. */
  readonly stepMs?: number
}

interface PlayedNode {
  readonly name: string
  /** Its share of `stepMs`. */
  readonly slowness: number
  runs: Generation | null
  heard: number
  reports: number
  /** What it is going to say, in this order. */
  next: { readonly dueMs: number; readonly of: Generation; readonly phase: ProgressPhase }[]
}

/**
 * The nodes of one group, each with the program `billing`. They hand central the inputs that its links would make of
 * agents' messages: 10,000 encrypted links with their heartbeats take minutes to open.
 */
export class FleetNodes {
  /** The nodes that have refused something. */
  readonly refusing: string[] = []
  readonly #leader: Leader
  readonly #group: string
  readonly #habits: NodeHabits
  readonly #nodes = new Map<string, PlayedNode>()
  /** Revision → how many nodes were offered it. */
  readonly #turns = new Map<number, number>()
  #timer: NodeJS.Timeout | undefined
  #looking: Promise<void> | undefined
  #seenSeq = 0

  constructor(leader: Leader, group: string, habits: NodeHabits) {
    this.#leader = leader
    this.#group = group
    this.#habits = habits
  }

  /** So many more nodes join by a token, and run what is committed. */
  async join(token: string, count: number): Promise<void> {
    const first = this.#nodes.size
    await Promise.all(Array.from({ length: count }, (_, at) => this.#joinOne(decodeToken(token), first + at)))
  }

  /** From now on the nodes follow what central wants of them. */
  start(): void {
    this.#timer = setInterval(() => {
      this.#looking ??= this.#look().finally(() => (this.#looking = undefined))
    }, LOOK_INTERVAL_MS)
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#looking
  }

  /** These nodes go offline, and say nothing any more. */
  async lose(names: readonly string[]): Promise<void> {
    for (const name of names) this.#nodes.delete(name)
    await this.#leader.submitFact(livenessInput(names.map(node => ({ node, to: 'offline' }))))
  }

  async #joinOne({ id, secret }: Token, index: number): Promise<void> {
    const zone = ZONES[index % ZONES.length] ?? ''
    const name = `${zone}-web-${Math.floor(index / ZONES.length) + 1}`
    const key = digestOfBytes(Buffer.from(name))
    const slowness = (1 + ((index * 37) % 100)) / 100
    const node: PlayedNode = { name, slowness, runs: null, heard: 0, reports: 0, next: [] }
    this.#nodes.set(name, node)
    await this.#leader.submitFact(redeemInput({ t: 'redeem', token: id, secret, name }, key))
    const labels = { zone, tier: index % 5 === 0 ? 'edge' : 'core' }
    const hello = { key, labels, platform: {}, version: index % 7 === 6 ? '0.9.0' : '1.0.0' }
    await this.#leader.submitFact(inputOf({ principal: `node/${name}`, scopes: ['node'] }, 'hello', hello))
    const { committed } = groupWishOf(this.#leader.view, this.#group)
    node.heard = committed?.revision ?? 0
    if (committed !== null) await this.#say(node, committed, 'applied')
  }

  async #look(): Promise<void> {
    const { position } = this.#leader
    if (position.seq !== this.#seenSeq) this.#hear()
    this.#seenSeq = position.seq
    const nowMs = performance.now()
    const due = [...this.#nodes.values()].filter(({ next }) => (next[0]?.dueMs ?? Infinity) <= nowMs)
    await Promise.all(
      due.slice(0, NODES_AT_ONCE_MAX).flatMap(node => {
        const step = node.next.shift()
        return step === undefined ? [] : [this.#say(node, step.of, step.phase)]
      }),
    )
  }

  #hear(): void {
    const { view } = this.#leader
    const { refuses, stepMs = 300 } = this.#habits
    const wish = groupWishOf(view, this.#group)
    for (const node of this.#nodes.values()) {
      const record = view.get(subscriptionAddress(this.#group, node.name))
      const { candidate, committed } = shareOf(wish, record, null)
      const of = candidate ?? committed
      if (of === null || of.revision <= node.heard) continue
      node.heard = of.revision
      const turn = this.#turns.get(of.revision) ?? 0
      this.#turns.set(of.revision, turn + 1)
      const isRefusing = candidate !== null && refuses?.(turn) === true
      if (isRefusing) this.refusing.push(node.name)
      const phases = ['staged', 'activated', isRefusing ? 'rejected' : 'applied'] as const
      const dueAt = (step: number): number => performance.now() + (step + 1) * stepMs * node.slowness
      node.next = phases.map((phase, step) => ({ dueMs: dueAt(step), of, phase }))
    }
  }

  async #say(node: PlayedNode, of: Generation, phase: ProgressPhase): Promise<void> {
    if (phase === 'applied') node.runs = of
    const served = phase === 'activated' ? of : node.runs
    const isRefused = phase === 'rejected'
    const how = isRefused ? ({ state: 'refused', said: REFUSAL } as const) : ({ state: 'running' } as const)
    const revision = node.runs?.revision ?? null
    const report: GroupReport = {
      group: this.#group,
      active: served?.revision ?? null,
      digest: served?.digest ?? null,
      activation: ++node.reports,
      progress: { revision: of.revision, phase, ...(isRefused && { reason: `billing: ${REFUSAL}` }) },
      fallback: null,
      processes: 1,
      programs: [{ process: 'billing', instance: '1', revision, sinceMs: Date.now(), ...how }],
    }
    await this.#leader.submitFact(
      reportInput({ t: 'report', seq: node.reports, groups: [report] }, node.name),
    )
  }
}
