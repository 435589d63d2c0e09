import type { Revision } from '../../../../actors/domain/revision.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { routeChanges } from '../../../core/leader/route-changes.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { RequestsAnswer, RequestsQuery } from '../../../network/links/protocol.ts'
import type { NodeAnswer } from './judge-requests.ts'
import type { RouteVerdict } from './judge-routes.ts'
import { PendingFixes } from './pending-fixes.ts'
import { PollPacer } from './poll-pacer.ts'
import { RouteFindings } from './route-findings.ts'
import { sampleHistory } from './sample-nodes.ts'

/** How long a poll waits for its slowest node. */
const ANSWER_TIMEOUT_MS = 3_000
/** In a bake, one node of the wave sends its routes this often, because an agent of 0.9.0 suspects no refusals. */
const SURVEY_EVERY_MS = 15_000

/** Sends a query to a node's agent. Returns false if the node is not connected. */
export type SendRequestsQuery = (node: string, query: RequestsQuery) => boolean

export interface PollResult {
  readonly answers: readonly (readonly NodeAnswer[])[]
  readonly routes: readonly RouteVerdict[]
}

/** Asks agents for their request counts. Each answer is complete, so a restart of central loses no evidence. */
export class RequestPoll {
  /** Set once the links are open. */
  send: SendRequestsQuery = () => false
  readonly pacer: PollPacer
  readonly routes = new RouteFindings()
  readonly fixes = new PendingFixes()
  readonly #clock: Clock
  readonly #open = new Map<number, (node: string, answer: RequestsAnswer) => void>()
  #count = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.pacer = new PollPacer(clock)
  }

  /** Ignores an answer that is late, or from a node that was not asked. */
  readonly take = (node: string, answer: RequestsAnswer): void => this.#open.get(answer.n)?.(node, answer)

  /**
   * Returns the answers of each pool of nodes, and the routes that they show to be broken.
   * Without a candidate's `revision`, it asks only about routes.
   */
  async ask(
    view: StateView,
    group: string,
    pools: readonly (readonly string[])[],
    revision?: Revision,
  ): Promise<PollResult> {
    const before = groupNamed(view, group)
    const asked = before === undefined ? [] : this.routes.toAsk(before)
    const about = revision === undefined ? { revision: 1, onlyRoutes: true as const } : { revision }
    const { memory } = this.routes
    const isDue = before !== undefined && memory.isDue(before, this.#clock.monotonicMs())
    const surveyed = revision === undefined ? [] : this.#surveyed(group, pools[0] ?? [])
    const sources = [...surveyed, ...(isDue ? sampleHistory(view, group, pools.flat()) : [])]
    const answers = await Promise.all(
      pools.map(nodes =>
        this.#collect(
          { t: 'ask-requests', n: ++this.#count, group, routes: asked, ...about },
          nodes,
          sources,
        ),
      ),
    )
    const context = groupNamed(view, group)
    if (context === undefined) return { answers, routes: [] }
    const poll = { asked, answers: answers.flat(), atMs: this.#clock.monotonicMs() }
    if (revision !== undefined) this.fixes.observe(group, revision, poll.answers)
    const changeAt = routeChanges(view, context, this.#clock.wallMs())
    const heard = poll.answers.filter(one => typeof one !== 'string')
    if (isDue && heard.length > 0)
      memory.collect(
        before,
        heard.flatMap(({ history = [] }) => history),
        changeAt,
        poll.atMs,
      )
    return { answers, routes: this.routes.observe(group, poll, changeAt) }
  }

  /** Returns the node whose turn has begun since the group's last poll, if any. */
  #surveyed(group: string, wave: readonly string[]): readonly string[] {
    const turn = Math.floor(this.#clock.monotonicMs() / SURVEY_EVERY_MS)
    const isNew = (this.routes.lastPoll(group)?.atMs ?? -Infinity) < turn * SURVEY_EVERY_MS
    return isNew ? wave.filter((_, index) => index === turn % wave.length) : []
  }

  /** The `sources` also send the history of their routes. */
  #collect(
    query: RequestsQuery,
    nodes: readonly string[],
    sources: readonly string[],
  ): Promise<readonly NodeAnswer[]> {
    const answers = new Map<string, NodeAnswer>()
    const awaited = new Set(nodes)
    if (awaited.size === 0) return Promise.resolve([])
    return new Promise(resolve => {
      const finish = (): void => {
        cancel()
        this.#open.delete(query.n)
        resolve(nodes.map(node => answers.get(node) ?? 'silent'))
      }
      const record = (node: string, answer: NodeAnswer): void => {
        if (awaited.delete(node)) answers.set(node, answer)
        if (awaited.size === 0) finish()
      }
      const cancel = this.#clock.startTimer(ANSWER_TIMEOUT_MS, finish)
      this.#open.set(query.n, record)
      const historyMax = this.routes.memory.routesPerGroup
      for (const node of nodes) {
        const isSent = this.send(node, sources.includes(node) ? { ...query, historyMax } : query)
        if (!isSent) record(node, 'silent')
      }
    })
  }
}
