import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { INDEX_WAIT_MS_MAX } from '../../core/contract/rest-terms.ts'
import type { AccessReads, StateReads, Pause } from '../../core/contract/reads.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { integer } from '../../core/manifest/json-schema.ts'
import type { ApiContext } from './api-context.ts'
import { sendProblem } from './error-handler.ts'
import { authenticatedCallerOf } from './authenticate.ts'
import { guardReads, mapGroups } from './guard-reads.ts'
import { recordAccessStep } from './route-access.ts'
import { keepPermittedActions } from './guard-actions.ts'

interface ConsistencyQuery {
  readonly index?: string
  readonly fresh?: boolean
}

/**
 * Provides read consistency. `?index=` delays a request until this replica has folded that record, and `?fresh=true`
 * until it has folded a new barrier. Every response has the replica's position in `Konor-Index`, so a client that
 * passes it on gets monotonic reads. `Konor-Stale` has the seconds for which the replica has not kept up with a leader.
 */
export function enforceReadConsistency(app: FastifyInstance, { control, centrals }: ApiContext): void {
  app.addHook('preHandler', async (request, reply) => {
    const { querystring, security } = request.routeOptions.schema ?? {}
    // A page's query has other meanings, and unauthenticated callers must not make central wait or write.
    if (querystring === undefined || security?.length === 0) return undefined
    const { index, fresh } = (request.query ?? {}) as ConsistencyQuery
    if (index !== undefined) {
      if (centrals === undefined) refuseFutureIndex(index, control.index())
      try {
        await control.waitForIndex(index, INDEX_WAIT_MS_MAX)
      } catch (thrown) {
        // Any caller can name an index that never arrives. That is not a server failure, so it is not logged.
        if (!isKonorError(thrown, 'KONOR_ENGINE_TIMEOUT')) throw thrown
        return sendProblem(thrown, request, reply)
      }
    }
    if (fresh === true) await control.waitForIndex(await control.barrier(), INDEX_WAIT_MS_MAX)
    return undefined
  })
  app.addHook('onSend', async (_request, reply, payload) => {
    // A forwarded response already has the leader's index.
    if (!reply.hasHeader('Konor-Index')) {
      reply.header('Konor-Index', control.index())
      const staleMs = centrals?.staleMs()
      if (staleMs !== undefined) reply.header('Konor-Stale', Math.round(staleMs / 1_000))
    }
    if (control.health().role === 'looking') reply.header('Konor-Role', 'looking')
    return payload
  })
}

/** A single central has folded every index that it issued. A caller may wait for the next record, but no further. */
function refuseFutureIndex(index: string, at: string): void {
  const [timeline, seq = 0] = index.split('-').map(Number)
  const [ownTimeline, ownSeq = 0] = at.split('-').map(Number)
  if (timeline !== ownTimeline || seq <= ownSeq + 1) return
  throw new KonorError('KONOR_ENGINE_INVALID', `index ${index} does not exist: the journal ends at ${at}`, {
    details: { index, at },
    help: 'Use the `Konor-Index` header of a response from this cluster, or omit `?index=`.',
  })
}

/** The `at` parameter of routes that read only the state. */
export const atQuery = {
  at: {
    ...integer,
    minimum: 1,
    description: 'return the state as of this journal sequence number, by replaying the journal',
  },
}

/** The `at` parameter of routes that list journal history, which need no replay. */
export const historyAtQuery = {
  at: { ...integer, minimum: 1, description: 'include only records up to this journal sequence number' },
}

/** Returns the reads for a request: the current state, or a past one with `?at=SEQ`. */
export async function readsAt(
  context: Pick<ApiContext, 'control' | 'closing'>,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<StateReads> {
  const { at } = request.query as { readonly at?: number }
  const reads =
    at === undefined ? context.control : await context.control.at(at, disconnectSignal(context, reply))
  return mapGroups(
    guardReads(reads, readerOf({ control: reads }, request)),
    keepPermittedActions(context.control, authenticatedCallerOf(request)),
  )
}

/**
 * Like `readsAt`, for a long read that calls `pause` between its steps. A write can take away a role during a pause, so
 * each later call of a read gets the caller's new permissions.
 */
export async function pausableReads(
  context: Pick<ApiContext, 'control' | 'closing' | 'pacer'>,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<{ readonly reads: StateReads; readonly pause: Pause }> {
  const { control, pacer } = context
  await pacer.pauseRead()
  let index = control.index()
  const reads = Object.create(await readsAt(context, request, reply)) as StateReads
  const isPast = 'at' in (request.query as object)
  return {
    reads,
    async pause() {
      await pacer.pauseRead()
      if (isPast || index === control.index()) return
      index = control.index()
      Object.setPrototypeOf(reads, await readsAt(context, request, reply))
    },
  }
}

/** Returns the sender's read permissions. Current permissions also apply to past states. */
export function readerOf(
  { control }: { readonly control: Pick<AccessReads, 'readerOf'> },
  request: FastifyRequest,
): Reader {
  recordAccessStep(request, 'reader')
  return control.readerOf(authenticatedCallerOf(request).principal)
}

/** Returns a signal that aborts when the client disconnects or the server closes, which stops abandoned replays. */
export function disconnectSignal({ closing }: Pick<ApiContext, 'closing'>, reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort())
  return AbortSignal.any([gone.signal, closing])
}
