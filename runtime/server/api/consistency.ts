import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { isKonorError, KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { INDEX_WAIT_MS_MAX } from '../../core/contract/rest-terms.ts'
import type { AccessReads, StateReads } from '../../core/contract/reads.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { integer, type Schema } from '../../core/manifest/json-schema.ts'
import type { ApiContext } from './api-context.ts'
import { sendProblem } from './error-handler.ts'
import { admittedOf } from './authenticate.ts'
import { guardReads } from './guard-reads.ts'
import { recordAccessStep } from './route-access.ts'

interface ConsistencyQuery {
  readonly index?: string
  readonly fresh?: boolean
}

/**
 * `?index=` holds a request until this replica has folded that far, `?fresh=true` until it has folded a barrier of its
 * own; every answer says in `Konor-Index` how far the replica was when it was written, so a reader that passes it on
 * never reads backward.
 */
export function keepConsistent(app: FastifyInstance, { control, centrals }: ApiContext): void {
  app.addHook('preHandler', async (request, reply) => {
    const { querystring, security } = request.routeOptions.schema ?? {}
    // The query of a page means something else, and callers without a key must not make central wait or write.
    if (querystring === undefined || security?.length === 0) return undefined
    const { index, fresh } = (request.query ?? {}) as ConsistencyQuery
    if (index !== undefined) {
      if (centrals === undefined) refuseUnwritten(index, control.index())
      try {
        await control.waitForIndex(index, INDEX_WAIT_MS_MAX)
      } catch (thrown) {
        // Any caller can name an index that never comes: that is no failure of central, and stays out of its log.
        if (!isKonorError(thrown, 'KONOR_ENGINE_TIMEOUT')) throw thrown
        return sendProblem(thrown, request, reply)
      }
    }
    if (fresh === true) await control.waitForIndex(await control.barrier(), INDEX_WAIT_MS_MAX)
    return undefined
  })
  app.addHook('onSend', async (_request, reply, payload) => {
    // What the leader answered to a request that was passed on says it by itself.
    if (!reply.hasHeader('Konor-Index')) reply.header('Konor-Index', control.index())
    if (control.health().role === 'looking') reply.header('Konor-Role', 'looking')
    return payload
  })
}

/** The only central has folded every index that it gave out. A caller may wait for the next record, and no further. */
function refuseUnwritten(index: string, at: string): void {
  const [timeline, seq = 0] = index.split('-').map(Number)
  const [ownTimeline, ownSeq = 0] = at.split('-').map(Number)
  if (timeline !== ownTimeline || seq <= ownSeq + 1) return
  throw new KonorError('KONOR_ENGINE_INVALID', `index ${index} does not exist: the journal ends at ${at}`, {
    details: { index, at },
    help: 'Use the `Konor-Index` header of a response from this cluster, or omit `?index=`.',
  })
}

/** Of every route that answers from the state alone. */
export const atQuery: Readonly<Record<string, Schema>> = {
  at: {
    ...integer,
    minimum: 1,
    description: 'return the state as of this journal sequence number, by replaying the journal',
  },
}

/** The same of what the journal tells, newest first: no replay is needed. */
export const historyAtQuery: Readonly<Record<string, Schema>> = {
  at: { ...integer, minimum: 1, description: 'include only records up to this journal sequence number' },
}

/** What a request reads from: the present, or with `?at=SEQ` what was. */
export async function readsAt(
  context: Pick<ApiContext, 'control' | 'closing'>,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<StateReads> {
  const { at } = request.query as { readonly at?: number }
  const reads = at === undefined ? context.control : await context.control.at(at, untilGone(context, reply))
  return guardReads(reads, readerOf({ control: reads }, request))
}

/** What the sender of a request may look at: rights are those of now, also for what was. */
export function readerOf(
  { control }: { readonly control: Pick<AccessReads, 'readerOf'> },
  request: FastifyRequest,
): Reader {
  recordAccessStep(request, 'reader')
  return control.readerOf(admittedOf(request).principal)
}

/** Aborts when the reader leaves or the server closes: a replay for nobody stops. */
export function untilGone({ closing }: Pick<ApiContext, 'closing'>, reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort())
  return AbortSignal.any([gone.signal, closing])
}
