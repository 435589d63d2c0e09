import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { phaseFor } from '../../../../actors/domain/counts.ts'
import { type ActorRecord, contextOf, isDone, isInState } from '../../../core/kernel/actor-record.ts'
import { reportedBy, type SpanEvent, type SpanSink } from '../../../lib/tracing/tracer.ts'

/** Maximum node spans per rollout in each category: first to respond, last to respond, rejecting and silent. */
export const NODE_SPANS_MAX = 50
const PROCESS_SPANS_MAX = 4
const EVENTS_MAX = 16

export const SEEN_BY_CENTRAL = { 'konor.clock': 'central', ...reportedBy('central') } as const

/** IDs are deterministic, so that the next leader continues with the same ones. */
export function idOf(kind: 'trace' | 'span', ...names: readonly (string | number)[]): string {
  return digestOf([kind, ...names]).slice(0, kind === 'trace' ? 32 : 16)
}

/** Whether the rollout's policy has made its final decision. */
export function hasEnded(record: ActorRecord<'rollout'>): boolean {
  return isDone(record) || isInState(record, 'tracked')
}

/** A node's last report on this rollout, and its earlier phases. */
interface NodeProgress {
  readonly sub: SubscriptionContext
  readonly events: readonly SpanEvent[]
}

/**
 * Emits the spans of one rollout, its nodes and their processes. All timestamps come from journal records, because
 * agents report progress without times.
 */
export class RolloutSpans {
  readonly #rollout: RolloutContext
  readonly #traceId: string
  readonly #spanId: string
  readonly #sink: SpanSink
  readonly #events: SpanEvent[] = []
  /** Nodes repeatedly report their whole state, and only the first response has the right time. */
  readonly #answered = new Set<string>()
  /** At most one entry for each node of the group, as in `#answered`. */
  readonly #underWay = new Map<string, NodeProgress>()
  /** The slowest nodes so far. Their spans are emitted once no later node can follow. */
  readonly #slowest: NodeProgress[] = []
  readonly #emitted = { first: 0, rejected: 0 }
  #omitted = 0
  #before: Pick<RolloutContext, 'committed' | 'paused'>
  #isEmitted = false

  constructor(rollout: RolloutContext, traceId: string, sink: SpanSink) {
    this.#rollout = rollout
    this.#traceId = traceId
    this.#spanId = idOf('span', traceId, rollout.group, rollout.revision)
    this.#sink = sink
    this.#before = rollout
  }

  /** Suppresses the span of a node that has already responded. */
  skipIfAnswered(sub: SubscriptionContext): void {
    const phase = phaseFor(sub, this.#rollout)
    if (phase === 'applied' || phase === 'rejected') this.#answered.add(sub.node)
  }

  nodeReported(sub: SubscriptionContext): void {
    const { node, sinceMs } = sub
    const phase = phaseFor(sub, this.#rollout)
    // A node can reject a revision after applying it, for example when its process crashes. That counts as a second
    // response.
    const answer = phase === 'rejected' ? `${node} rejected` : node
    if (phase === 'pending' || this.#answered.has(answer)) return
    const events = this.#underWay.get(node)?.events ?? []
    if (phase !== 'applied' && phase !== 'rejected') {
      const isKnown = events.some(({ name }) => name === phase)
      this.#underWay.set(node, {
        sub,
        events: isKnown ? events : [...events, { name: phase, atMs: sinceMs }],
      })
      return
    }
    this.#underWay.delete(node)
    this.#answered.add(answer)
    const share = phase === 'rejected' ? 'rejected' : 'first'
    if (this.#emitted[share]++ < NODE_SPANS_MAX) return this.#emitNode({ sub, events })
    if (share === 'first' && this.#slowest.push({ sub: sub, events }) <= NODE_SPANS_MAX) return
    if (share === 'first') this.#slowest.shift()
    this.#omitted++
  }

  /** Returns `over` when the rollout will emit no more spans. */
  rolloutChanged(record: ActorRecord<'rollout'>, wallMs: number): 'over' | 'open' {
    const now = contextOf(record)
    if (now.committed && !this.#before.committed) this.#addEvent('committed', wallMs)
    if (now.paused !== this.#before.paused) this.#addEvent(now.paused ? 'paused' : 'resumed', wallMs)
    this.#before = now
    if (!hasEnded(record)) return 'open'
    const { nodes, applied, rejected } = now.counts
    const isOver = isDone(record) || applied + rejected >= nodes
    if (!this.#isEmitted || isOver) for (const progress of this.#slowest.splice(0)) this.#emitNode(progress)
    if (this.#isEmitted) return isOver ? 'over' : 'open'
    this.#isEmitted = true
    const isUndone = isInState(record, 'undone')
    if (isUndone) {
      const silent = [...this.#underWay.values()]
      for (const progress of silent.slice(0, NODE_SPANS_MAX)) this.#emitNode(progress, wallMs)
      this.#omitted += Math.max(0, silent.length - NODE_SPANS_MAX)
    }
    this.#emitRollout(now, isUndone, wallMs)
    return isOver ? 'over' : 'open'
  }

  #addEvent(name: string, atMs: number): void {
    if (this.#events.length < EVENTS_MAX) this.#events.push({ name, atMs })
  }

  #emitRollout(now: RolloutContext, isUndone: boolean, endMs: number): void {
    const { group, revision, job, policy, counts, programs, reason, startedAtMs } = now
    // Only the policy's short reason code is exported. The rest may be text from a process or user.
    const cause = /^[a-z-]{1,40}(?=:|$)/.exec(reason ?? '')?.[0] ?? 'undone'
    this.#sink.record({
      traceId: this.#traceId,
      spanId: this.#spanId,
      parentId: idOf('span', this.#traceId, job),
      name: `${policy === null ? 'restore' : 'rollout'} ${group}`,
      startMs: startedAtMs,
      endMs,
      attributes: {
        'konor.group': group,
        'konor.revision': revision,
        'konor.policy': policy?.name,
        'konor.outcome': isUndone ? 'undone' : 'committed',
        'konor.nodes.total': counts.nodes,
        'konor.nodes.applied': programs?.applied,
        'konor.nodes.has': programs && counts.applied - programs.applied,
        'konor.nodes.rejected': counts.rejected,
        'konor.nodes.offline': counts.offline,
        'konor.nodes.left_out': this.#omitted,
        ...SEEN_BY_CENTRAL,
      },
      events: this.#events,
      error: isUndone ? cause : undefined,
    })
  }

  /** @param givenUpMs When the rollout ended without a response from this node. */
  #emitNode({ sub, events }: NodeProgress, givenUpMs?: number): void {
    const { group, revision, startedAtMs } = this.#rollout
    const outcome = givenUpMs === undefined ? outcomeOf(sub) : 'unanswered'
    const spanId = idOf('span', this.#spanId, sub.node, outcome)
    const place = { 'konor.group': group, 'konor.revision': revision, 'konor.node': sub.node }
    this.#sink.record({
      traceId: this.#traceId,
      spanId,
      parentId: this.#spanId,
      name: `node ${outcome}`,
      startMs: startedAtMs,
      endMs: givenUpMs ?? sub.sinceMs,
      attributes: {
        ...place,
        'konor.outcome': outcome,
        'konor.processes': sub.processes,
        ...SEEN_BY_CENTRAL,
        ...(givenUpMs === undefined ? reportedBy('agent') : {}),
      },
      events,
      error: outcome === 'rejected' ? outcome : undefined,
    })
    const answers = (sub.known ?? []).filter(one =>
      one.state === 'refused' ? outcome === 'rejected' : one.state === 'running' && one.revision === revision,
    )
    for (const { process: name, instance, state } of answers.slice(0, PROCESS_SPANS_MAX)) {
      const answer = state === 'refused' ? 'refused' : 'applied'
      this.#sink.record({
        traceId: this.#traceId,
        spanId: idOf('span', spanId, name, instance),
        parentId: spanId,
        name: `process ${answer}`,
        // The process's duration is unknown, so its span is the instant at which central received the report.
        startMs: sub.sinceMs,
        endMs: sub.sinceMs,
        attributes: {
          ...place,
          'konor.process': name,
          'konor.instance': instance,
          'konor.outcome': answer,
          ...SEEN_BY_CENTRAL,
          ...reportedBy('process'),
        },
        error: state === 'refused' ? answer : undefined,
      })
    }
  }
}

/** If no process reads the group, the revision is delivered but not applied. */
function outcomeOf({ progress, programs }: SubscriptionContext): string {
  if (progress?.phase === 'rejected') return 'rejected'
  return programs === 'none' ? 'has' : 'applied'
}
