// The defaults of the routes that take manifests. Behind them, and in a stored request, an absent option is off.

import type { FastifyRequest } from 'fastify'
import { DEFAULT_MERGE_PREFERENCE } from '../../core/contract/rest-terms.ts'
import type { MergeOptions } from '../../core/contract/writes.ts'
import { callerOf } from './authenticate.ts'

/** Terraform's plan converges only if an apply ends every edit. Its provider up to 0.9.0 sends only this message. */
const TERRAFORM_MESSAGE = 'terraform apply'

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
