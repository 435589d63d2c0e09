import type { RolloutContext } from '../../../../actors/rollout/context.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/chart.ts'
import { digestOf } from '../../../../actors/vocabulary/canonical/digest.ts'
import { phaseFor } from '../../../../actors/vocabulary/counts.ts'
import { type ActorRecord, contextOf, isDone, isIn } from '../../../core/kernel/actor-record.ts'
import { reportedBy, type SpanEvent, type SpanSink } from '../../../lib/tracing/tracer.ts'

/** Of one rollout, so many nodes have a span in each of these: the first to answer, the last, refusing, silent. */
export const NODE_SPANS_MAX = 50
const PROCESS_SPANS_MAX = 4
const EVENTS_MAX = 16

export const SEEN_BY_CENTRAL = { 'konor.clock': 'central', ...reportedBy('central') } as const

/** Ids follow from what they name, so that the next leader goes on with the same ones. */
export function idOf(kind: 'trace' | 'span', ...names: readonly (string | number)[]): string {
  return digestOf([kind, ...names]).slice(0, kind === 'trace' ? 32 : 16)
}

/** Whether its policy has decided all that it will. */
export function hasEnded(record: ActorRecord<'rollout'>): boolean {
  return isDone(record) || isIn(record, 'tracked')
}

/** What a node said last of this rollout, and the phases that it reported before. */
interface Heard {
  readonly said: SubscriptionContext
  readonly events: readonly SpanEvent[]
}

/**
 * The spans of one rollout, its nodes and their processes. Every time is that of a record in the journal: agents say
 * how far they are, and not when they got there.
 */
export class RolloutSpans {
  readonly #rollout: RolloutContext
  readonly #traceId: string
  readonly #spanId: string
  readonly #sink: SpanSink
  readonly #events: SpanEvent[] = []
  /** Nodes report their whole state again and again, and only the first answer has the right time. */
  readonly #answered = new Set<string>()
  /** At most one entry for each node of the group, as in `#answered`. */
  readonly #underWay = new Map<string, Heard>()
  /** The slowest nodes so far. They are told when it is known that none comes after them. */
  readonly #last: Heard[] = []
  readonly #told = { first: 0, rejected: 0 }
  #leftOut = 0
  #before: Pick<RolloutContext, 'committed' | 'paused'>
  #isTold = false

  constructor(rollout: RolloutContext, traceId: string, sink: SpanSink) {
    this.#rollout = rollout
    this.#traceId = traceId
    this.#spanId = idOf('span', traceId, rollout.group, rollout.revision)
    this.#sink = sink
    this.#before = rollout
  }

  /** Makes no span for a node that has answered already. */
  passOver(said: SubscriptionContext): void {
    const phase = phaseFor(said, this.#rollout)
    if (phase === 'applied' || phase === 'rejected') this.#answered.add(said.node)
  }

  heard(said: SubscriptionContext): void {
    const { node, sinceMs } = said
    const phase = phaseFor(said, this.#rollout)
    // A node may refuse what it had applied, as when its program dies of it: that is a second answer.
    const answer = phase === 'rejected' ? `${node} rejected` : node
    if (phase === 'pending' || this.#answered.has(answer)) return
    const events = this.#underWay.get(node)?.events ?? []
    if (phase !== 'applied' && phase !== 'rejected') {
      const isKnown = events.some(({ name }) => name === phase)
      this.#underWay.set(node, {
        said,
        events: isKnown ? events : [...events, { name: phase, atMs: sinceMs }],
      })
      return
    }
    this.#underWay.delete(node)
    this.#answered.add(answer)
    const share = phase === 'rejected' ? 'rejected' : 'first'
    if (this.#told[share]++ < NODE_SPANS_MAX) return this.#tellNode({ said, events })
    if (share === 'first' && this.#last.push({ said, events }) <= NODE_SPANS_MAX) return
    if (share === 'first') this.#last.shift()
    this.#leftOut++
  }

  /** `over`: nothing more will be told of this rollout. */
  moved(record: ActorRecord<'rollout'>, wallMs: number): 'over' | 'open' {
    const now = contextOf(record)
    if (now.committed && !this.#before.committed) this.#note('committed', wallMs)
    if (now.paused !== this.#before.paused) this.#note(now.paused ? 'paused' : 'resumed', wallMs)
    this.#before = now
    if (!hasEnded(record)) return 'open'
    const { nodes, applied, rejected } = now.counts
    const isOver = isDone(record) || applied + rejected >= nodes
    if (!this.#isTold || isOver) for (const heard of this.#last.splice(0)) this.#tellNode(heard)
    if (this.#isTold) return isOver ? 'over' : 'open'
    this.#isTold = true
    const isUndone = isIn(record, 'undone')
    if (isUndone) {
      const silent = [...this.#underWay.values()]
      for (const heard of silent.slice(0, NODE_SPANS_MAX)) this.#tellNode(heard, wallMs)
      this.#leftOut += Math.max(0, silent.length - NODE_SPANS_MAX)
    }
    this.#tellRollout(now, isUndone, wallMs)
    return isOver ? 'over' : 'open'
  }

  #note(name: string, atMs: number): void {
    if (this.#events.length < EVENTS_MAX) this.#events.push({ name, atMs })
  }

  #tellRollout(now: RolloutContext, isUndone: boolean, endMs: number): void {
    const { group, revision, job, policy, counts, programs, reason, startedAtMs } = now
    // Anything longer than the word of a policy may be the words of a program or a person.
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
        'konor.nodes.left_out': this.#leftOut,
        ...SEEN_BY_CENTRAL,
      },
      events: this.#events,
      error: isUndone ? cause : undefined,
    })
  }

  /** @param givenUpMs When the rollout ended without an answer of this node. */
  #tellNode({ said, events }: Heard, givenUpMs?: number): void {
    const { group, revision, startedAtMs } = this.#rollout
    const outcome = givenUpMs === undefined ? outcomeOf(said) : 'unanswered'
    const spanId = idOf('span', this.#spanId, said.node, outcome)
    const place = { 'konor.group': group, 'konor.revision': revision, 'konor.node': said.node }
    this.#sink.record({
      traceId: this.#traceId,
      spanId,
      parentId: this.#spanId,
      name: `node ${outcome}`,
      startMs: startedAtMs,
      endMs: givenUpMs ?? said.sinceMs,
      attributes: {
        ...place,
        'konor.outcome': outcome,
        'konor.processes': said.processes,
        ...SEEN_BY_CENTRAL,
        ...(givenUpMs === undefined ? reportedBy('agent') : {}),
      },
      events,
      error: outcome === 'rejected' ? outcome : undefined,
    })
    const answers = (said.known ?? []).filter(one =>
      one.state === 'refused' ? outcome === 'rejected' : one.state === 'running' && one.revision === revision,
    )
    for (const { process: name, instance, state } of answers.slice(0, PROCESS_SPANS_MAX)) {
      const answer = state === 'refused' ? 'refused' : 'applied'
      this.#sink.record({
        traceId: this.#traceId,
        spanId: idOf('span', spanId, name, instance),
        parentId: spanId,
        name: `process ${answer}`,
        // How long the process took is not known here, so its span is the moment at which central heard of it.
        startMs: said.sinceMs,
        endMs: said.sinceMs,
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

/** Where no process reads the group the agent has the revision, and nobody has applied it. */
function outcomeOf({ progress, programs }: SubscriptionContext): string {
  if (progress?.phase === 'rejected') return 'rejected'
  return programs === 'none' ? 'has' : 'applied'
}
