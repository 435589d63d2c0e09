// The defaults of the routes that take manifests. Behind them, and in a stored request, an absent option is off.

import type { FastifyRequest } from 'fastify'
import { DEFAULT_MERGE_PREFERENCE, TERRAFORM_MESSAGE } from '../../core/contract/rest-terms.ts'
import type { MergeOptions } from '../../core/contract/writes.ts'
import { callerOf } from './authenticate.ts'

/** The caller of a conditional write has seen the state that it replaces, so that write keeps no edit. */
export function mergeOptionsOf(
  request: FastifyRequest<{ Querystring: MergeOptions }>,
  ifSpec?: string,
): MergeOptions {
  const { query, headers } = request
  const replaces =
    (ifSpec ?? headers['if-match']) !== undefined || callerOf(request).message === TERRAFORM_MESSAGE
  const { keepEdits = !replaces, skipRejected = keepEdits, redeliver } = query
  const isDefault =
    query.keepEdits === undefined || String(headers['prefer']).includes(DEFAULT_MERGE_PREFERENCE)
  return {
    keepEdits,
    skipRejected,
    ...(keepEdits && isDefault && { keepsByDefault: true }),
    ...(redeliver && { redeliver }),
  }
}
