import type { FastifyInstance } from 'fastify'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { sealNew } from '../../../core/contract/request-views.ts'
import { anyValue, array, closed, mapOf, text } from '../../../core/manifest/json-schema.ts'
import { DOCUMENTS_MAX, MANIFEST_BYTES_MAX } from '../../../core/manifest/manifest-bounds.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { respondWithJob } from '../respond-with-job.ts'
import { addRoute, allowJumpQuery, jobResponses, query } from '../schemas/route-schema.ts'

/** Sets keys in several ConfigSets in one job. */
export function importRoutes(app: FastifyInstance, context: ApiContext): void {
  const change = closed({ path: pathSchema, set: mapOf(anyValue) }, { seal: array(text()), sealNew })
  addRoute(app, 'POST', '/api/v1/import', {
    access: 'command',
    tag: 'config',
    summary: 'Set keys in several ConfigSets in one job. Their other keys remain unchanged',
    query: query(allowJumpQuery),
    body: closed({ changes: { ...array(change), minItems: 1, maxItems: DOCUMENTS_MAX } }),
    answers: jobResponses,
    config: { holdsValues: true },
    bodyLimit: MANIFEST_BYTES_MAX,
    async handler(request, reply) {
      const { changes } = request.body
      const twice = changes.find(({ path }, at) => changes.findIndex(one => one.path === path) !== at)
      if (twice !== undefined)
        throw new KonorError('KONOR_API_INVALID_REQUEST', `changes: ${twice.path} is listed twice`)
      const job = await context.control.importEntries(changes, callerOf(request), request.query)
      return respondWithJob(context, request, reply, job)
    },
  })
}
