import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { requireClusterWide, requirePathAccess } from '../guard-reads.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import { callerOf } from '../authenticate.ts'
import { addRoute } from '../schemas/route-schema.ts'
import { anyValue, closed, mapOf, object, text } from '../../../core/manifest/json-schema.ts'
import { sealKeySchema, sealRenewalSchema, sealSchema } from '../../../core/contract/access-views.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'

const tag = 'seal'

/** Routes for the keys of sealed values. */
export function sealRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  setRouteDefaults(app, { answeredBy: 'leader' })
  addRoute(app, 'GET', '/api/v1/seal', {
    access: 'filtered',
    tag,
    summary: 'List the keys for sealed values',
    answers: { 200: sealSchema },
    async handler(request) {
      requireClusterWide(readerOf(context, request), 'the keys for sealed values')
      return control.sealStatus()
    },
  })

  addRoute(app, 'POST', '/api/v1/seal/keys', {
    access: 'command',
    tag,
    summary: 'Create a key, and use it to seal new values',
    answers: { 201: sealKeySchema },
    config: { happensAgain: true },
    handler: async (request, reply) => reply.status(201).send(await control.addSealKey(callerOf(request))),
  })

  addRoute(app, 'DELETE', '/api/v1/seal/keys/:id', {
    access: 'command',
    tag,
    summary: 'Delete a key that no value in use needs. Historical values that it sealed become unreadable',
    params: { id: text() },
    answers: { 204: null },
    async handler(request, reply) {
      await control.removeSealKey(request.params.id, callerOf(request))
      return reply.status(204).send()
    },
  })

  addRoute(app, 'POST', '/api/v1/seal/renewal', {
    access: 'command',
    tag,
    summary: 'Re-encrypt sealed values with the newest key, and seal the values that their schemas require',
    answers: { 202: sealRenewalSchema },
    handler: async (request, reply) => reply.status(202).send(await control.renewSeals(callerOf(request))),
  })

  // A viewer may call this. It reveals no more than a diff, which also shows the ciphertext of a guessed value.
  addRoute(app, 'POST', '/api/v1/seal/values', {
    access: 'filtered',
    tag,
    summary: 'Encrypt values for the manifest of a ConfigSet, without storing them',
    body: closed({ path: pathSchema, entries: mapOf(anyValue) }),
    answers: { 200: object({ entries: mapOf(anyValue) }) },
    config: { isPreview: true },
    async handler(request) {
      const { path, entries } = request.body
      requirePathAccess(readerOf(context, request), path)
      return { entries: await context.control.sealValues(path, entries) }
    },
  })
}
