import type { Address } from '../../../../actors/domain/address.ts'
import { jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import type { FoldedRecord, Leader } from '../../../core/leader/leader.ts'
import { type ActorRecord, contextOf, isDone } from '../../../core/kernel/actor-record.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { RequestSpan, Tracer } from '../../../lib/tracing/tracer.ts'
import { hasEnded, idOf, RolloutSpans, SEEN_BY_CENTRAL } from './rollout-spans.ts'

type FoldSource = Pick<Leader, 'view' | 'position' | 'onFolded'>

/** Emits spans for jobs, rollouts, nodes and processes from folded records. Returns an unsubscribe function. */
export function traceChanges(leader: FoldSource, tracer: Tracer): () => void {
  const spans = new ChangeSpans(leader, tracer)
  let batch: FoldedRecord[] = []
  return leader.onFolded(folded => {
    batch.push(folded)
    // Records become durable in batches (group commit), and the readable state reflects the whole batch.
    if (folded.seq < leader.position.seq) return
    const whole = batch
    batch = []
    spans.take(whole, folded.wallMs)
  })
}

class ChangeSpans {
  readonly #leader: FoldSource
  readonly #tracer: Tracer
  /** For each open job, the requests that were open in its trace when it was accepted. */
  readonly #requestsByJob = new Map<string, readonly RequestSpan[]>()
  /** Tracked until a rollout is undone, superseded or acknowledged by all nodes, so at most two per group. */
  readonly #followed = new Map<Address, RolloutSpans>()
  /** The newest revision seen per group. Older rollouts also change, for example when a node reconnects. */
  readonly #newest = new Map<string, number>()

  constructor(leader: FoldSource, tracer: Tracer) {
    this.#leader = leader
    this.#tracer = tracer
    const rollouts = leader.view.list('rollout')
    for (const record of rollouts) if (!hasEnded(record)) this.#follow(record)
    for (const record of rollouts) this.#isNew(record)
    // The previous leader already emitted spans for the nodes that responded to it.
    for (const record of leader.view.list('sub')) this.#rolloutAt(record)?.skipIfAnswered(contextOf(record))
  }

  take(batch: readonly FoldedRecord[], wallMs: number): void {
    const { view } = this.#leader
    const changed = [...new Set(batch.flatMap(folded => [...folded.changed]))]
    const recordsOf = <Kind extends 'rollout' | 'sub'>(kind: Kind) =>
      changed
        .filter((address): address is Address<Kind> => address.startsWith(`${kind}/`))
        .flatMap(address => view.get(address) ?? [])
    const outputs = batch.flatMap(folded => folded.outputs)
    const dataOf = (wanted: string) => outputs.filter(({ type }) => type === wanted).map(({ data }) => data)

    for (const data of dataOf('job.accepted')) this.#accepted(data['job'] as string)
    const rollouts = recordsOf('rollout')
    const oldestFirst = rollouts.toSorted((a, b) => contextOf(a).revision - contextOf(b).revision)
    for (const record of oldestFirst) if (this.#isNew(record)) this.#follow(record)
    for (const record of recordsOf('sub')) this.#rolloutAt(record)?.nodeReported(contextOf(record))
    for (const address of changed) {
      const record = this.#followed.has(address) ? view.get(address as Address<'rollout'>) : undefined
      if (record === undefined || this.#followed.get(address)?.rolloutChanged(record, wallMs) === 'over')
        this.#followed.delete(address)
    }
    for (const data of dataOf('job.ended')) this.#ended(data)
    for (const data of dataOf('group.deleted')) this.#newest.delete(data['group'] as string)
  }

  #accepted(id: string): void {
    const trace = this.#traceOf(id)
    if (trace !== undefined) this.#requestsByJob.set(id, this.#tracer.requestsOf(trace))
  }

  /** Returns undefined for an evicted or unsampled job. A job without a caller's trace gets its own. */
  #traceOf(id: string): string | undefined {
    const record = this.#leader.view.get(jobAddress(id))
    const requests = this.#requestsByJob.get(id) ?? []
    const isUnwanted = requests.length > 0 && requests.every(({ isSampled }) => !isSampled)
    return record === undefined || isUnwanted ? undefined : (contextOf(record).trace ?? idOf('trace', id))
  }

  /** Also marks the rollout as seen. */
  #isNew(record: ActorRecord<'rollout'>): boolean {
    const { group, revision } = contextOf(record)
    if (revision <= (this.#newest.get(group) ?? 0)) return false
    this.#newest.set(group, revision)
    return true
  }

  #follow(record: ActorRecord<'rollout'>): void {
    const rollout = contextOf(record)
    const traceId = this.#traceOf(rollout.job)
    if (traceId === undefined) return
    const spans = new RolloutSpans(rollout, traceId, this.#tracer.sink)
    this.#followed.set(rolloutAddress(rollout.group, rollout.revision), spans)
  }

  #rolloutAt(record: ActorRecord<'sub'>): RolloutSpans | undefined {
    const { group, progress } = contextOf(record)
    if (progress === null || isDone(record)) return undefined
    return this.#followed.get(rolloutAddress(group, progress.revision))
  }

  #ended(data: Output['data']): void {
    const { job: id, state } = data as { readonly job: string; readonly state: string }
    const traceId = this.#traceOf(id)
    const [request, ...others] = this.#requestsByJob.get(id) ?? []
    this.#requestsByJob.delete(id)
    const record = this.#leader.view.get(jobAddress(id))
    if (traceId === undefined || record === undefined) return
    const { kind, by, groups, error, createdAtMs, finishedAtMs } = contextOf(record)
    if (finishedAtMs === null) return
    this.#tracer.sink.record({
      traceId,
      spanId: idOf('span', traceId, id),
      // With concurrent writes in one trace, the job's parent request is unknown.
      parentId: others.length === 0 ? request?.spanId : undefined,
      name: `job ${kind}`,
      startMs: createdAtMs,
      endMs: finishedAtMs,
      attributes: {
        'konor.job': id,
        'konor.by': by,
        'konor.groups': groups.length,
        'konor.outcome': state,
        ...SEEN_BY_CENTRAL,
      },
      error: state === 'failed' ? (error?.code ?? state) : undefined,
    })
  }
}
