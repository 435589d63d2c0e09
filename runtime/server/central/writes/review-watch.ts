// Marks a request stale when another job outdates its review. Approval and publication check again, so safety does
// not depend on this watch.

import { configSetAddress, hasKind } from '../../../../actors/domain/address.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { type ActorRecord, contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import { whyOutdated } from '../../../core/leader/prepare/review/judge-review.ts'
import { isSubmitted, submittedReview } from '../../../core/leader/prepare/review/reviewed-state.ts'
import { withBlobs } from './preview.ts'
import { draftRequest, orRefusal, readStored, requestNamed, UNRESTRICTED } from './request-content.ts'
import type { WritesContext } from './writes-context.ts'
import { isFailure } from '../../../../actors/job/context.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { Logger } from '../../../lib/ports/logger.ts'
import { markStale, prepareReviewed, staleError } from './stale-requests.ts'

const CENTRAL: Caller = { principal: 'system', scopes: ['admin'] }
const SPEC_EVENT = /^(group|policy|check|offer)\.(declared|deleted)$/

type Request = ActorRecord<'proposal'>

export class ReviewWatch {
  readonly #context: WritesContext
  readonly #logger: Logger
  readonly #unsubscribe: () => void
  /** The ConfigSets that each request depends on, from its first check. */
  readonly #watched = new WeakMap<Request, ReadonlySet<string>>()
  /** The IDs of the requests that wait for each kind of check. */
  readonly #due = { state: new Set<string>(), plan: new Set<string>() }
  readonly #queues = { state: Promise.resolve(), plan: Promise.resolve() }
  #isStopped = false

  constructor(context: WritesContext, logger: Logger) {
    this.#context = context
    this.#logger = logger
    this.#unsubscribe = context.leader.onFolded(({ outputs }) => this.#observe(outputs))
    // The last leader may have stopped between a write and its check.
    this.#schedule('state', () => true)
  }

  /** Resolves when the requests that earlier writes outdated are stale. It does not wait for compilations. */
  readonly settled = (): Promise<void> => this.#queues.state

  stop(): void {
    this.#isStopped = true
    this.#unsubscribe()
  }

  #observe(outputs: readonly Output[]): void {
    const { view } = this.#context.leader
    if (view.count('proposal') === 0) return
    const sets = outputs.filter(({ type }) => type.startsWith('configset.')).map(({ address }) => address)
    if (outputs.some(({ type }) => SPEC_EVENT.test(type))) this.#schedule('state', () => true)
    else if (sets.length > 0)
      this.#schedule('state', request => sets.some(one => this.#watched.get(request)?.has(one) !== false))
    const stopped = outputs.flatMap(({ type, address }) => {
      const job = type === 'job.ended' && hasKind(address, 'job') ? contextAt(view, address) : undefined
      return job?.outcomes.some(({ outcome }) => isFailure(outcome)) ? job.touched.map(configSetAddress) : []
    })
    if (stopped.length > 0)
      this.#schedule('plan', request => stopped.some(one => Object.hasOwn(contextOf(request).base, one)))
  }

  #schedule(kind: 'state' | 'plan', isConcerned: (request: Request) => boolean): void {
    const due = this.#due[kind]
    for (const request of this.#context.leader.view.list('proposal')) {
      const { id, review } = contextOf(request)
      if (review === undefined || due.has(id) || !isSubmitted(request) || !isConcerned(request)) continue
      due.add(id)
      this.#queues[kind] = this.#queues[kind].then(() => this.#check(kind, id))
    }
  }

  async #check(kind: 'state' | 'plan', id: string): Promise<void> {
    this.#due[kind].delete(id)
    if (this.#isStopped) return
    try {
      await markStale(
        this.#context,
        CENTRAL,
        await (kind === 'state' ? this.#checkState(id) : this.#checkPlan(id)),
      )
    } catch (thrown) {
      if (!this.#isStopped)
        this.#logger.warn({ request: id, err: thrown }, 'cannot check whether a change request is stale')
    }
  }

  #checkState(id: string): Promise<KonorError | undefined> {
    return withBlobs(this.#context.leader, preparation => {
      const request = requestNamed(preparation, id)
      const review = submittedReview(preparation, request)
      if (review === undefined) return undefined
      this.#watched.set(
        request,
        new Set(Object.keys({ ...review.sets, ...review.layers }).map(configSetAddress)),
      )
      const reason = whyOutdated(preparation, review)
      return reason === undefined ? undefined : staleError(request, reason)
    })
  }

  /** Finds a request that needs the keys of a job that has just been stopped. */
  async #checkPlan(id: string): Promise<KonorError | undefined> {
    const read = await readStored(this.#context, id)
    return withBlobs(this.#context.leader, preparation => {
      const request = requestNamed(preparation, id)
      if (!isSubmitted(request)) return undefined
      const found = orRefusal(() => prepareReviewed(preparation, read, request, draftRequest(UNRESTRICTED)))
      // An apply that central refuses now may pass when it is published.
      return found instanceof KonorError && found.cause === undefined ? found : undefined
    })
  }
}
