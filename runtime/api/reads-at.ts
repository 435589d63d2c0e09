import type { FastifyReply, FastifyRequest } from 'fastify'
import type { StateReads } from '../control/reads.ts'
import type { Reader } from '../governance/vocabulary.ts'
import { integer, type Schema } from '../manifest/json-schema.ts'
import type { ApiContext } from './api-context.ts'
import { callerOf } from './caller-of.ts'
import { guardReads } from './guard-reads.ts'

/** Of every route that answers from the state alone. */
export const atQuery: Readonly<Record<string, Schema>> = {
  at: {
    ...integer,
    minimum: 1,
    description: 'as central knew it after the record of this sequence: a replay',
  },
}

/** The same of what the journal tells, newest first: no replay is needed. */
export const historyAtQuery: Readonly<Record<string, Schema>> = {
  at: { ...integer, minimum: 1, description: 'only what was told up to the record of this sequence' },
}

/** What a request reads from: the present, or with `?at=SEQ` what was. */
export async function readsAt(
  context: Pick<ApiContext, 'control' | 'closing'>,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<StateReads> {
  const { at } = request.query as { readonly at?: number }
  const reads = at === undefined ? context.control : await context.control.at(at, untilGone(context, reply))
  return guardReads(reads, readerOf(context, request))
}

/** What the sender of a request may look at: rights are those of now, also for what was. */
export function readerOf({ control }: Pick<ApiContext, 'control'>, request: FastifyRequest): Reader {
  return control.readerOf(callerOf(request).principal)
}

/** Aborts when the reader leaves or the server closes: a replay for nobody stops. */
export function untilGone({ closing }: Pick<ApiContext, 'closing'>, reply: FastifyReply): AbortSignal {
  const gone = new AbortController()
  reply.raw.once('close', () => gone.abort())
  return AbortSignal.any([gone.signal, closing])
}
