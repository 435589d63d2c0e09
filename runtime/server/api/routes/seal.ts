import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { requireClusterWide, requirePathAccess } from '../guard-reads.ts'
import { allRoutesHave } from '../route-facts.ts'
import { callerOf } from '../authenticate.ts'
import { routeSchema } from '../schemas/route-schema.ts'
import { anyValue, closed, mapOf, object, text } from '../../../core/manifest/json-schema.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { sealKeySchema, sealRenewalSchema, sealSchema } from '../../../core/contract/access-views.ts'
import { pathSchema } from '../../../core/manifest/schemas.ts'

const tag = 'seal'

/** Routes for the keys of sealed values. */
export function sealRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  allRoutesHave(app, { answeredBy: 'leader' })
  app.get(
    '/api/v1/seal',
    {
      schema: routeSchema({
        access: 'filtered',
        tag,
        summary: 'List the keys for sealed values',
        answers: { 200: sealSchema },
      }),
    },
    async request => {
      requireClusterWide(readerOf(context, request), 'the keys for sealed values')
      return control.sealStatus()
    },
  )

  app.post(
    '/api/v1/seal/keys',
    {
      config: { happensAgain: true },
      schema: routeSchema({
        access: 'command',
        tag,
        summary: 'Create a key, and use it to seal new values',
        answers: { 201: sealKeySchema },
      }),
    },
    async (request, reply) => reply.status(201).send(await control.addSealKey(callerOf(request))),
  )

  app.delete<{ Params: { readonly id: string } }>(
    '/api/v1/seal/keys/:id',
    {
      schema: routeSchema({
        access: 'command',
        tag,
        summary:
          'Delete a key that no value in use needs. Historical values that it sealed become unreadable',
        params: { id: text() },
        answers: { 204: null },
      }),
    },
    async (request, reply) => {
      await control.removeSealKey(request.params.id, callerOf(request))
      return reply.status(204).send()
    },
  )

  renewalRoute(app, context)
  valuesRoute(app, context)
}

/** A viewer may call this. It reveals no more than a diff, which also shows the ciphertext of a guessed value. */
function valuesRoute(app: FastifyInstance, context: ApiContext): void {
  app.post<{ Body: { readonly path: string; readonly entries: Entries } }>(
    '/api/v1/seal/values',
    {
      config: { isPreview: true },
      schema: routeSchema({
        access: 'filtered',
        tag,
        summary: 'Encrypt values for the manifest of a ConfigSet, without storing them',
        body: closed({ path: pathSchema, entries: mapOf(anyValue) }),
        answers: { 200: object({ entries: mapOf(anyValue) }) },
      }),
    },
    async request => {
      const { path, entries } = request.body
      requirePathAccess(readerOf(context, request), path)
      return { entries: await context.control.sealValues(path, entries) }
    },
  )
}

function renewalRoute(app: FastifyInstance, { control }: ApiContext): void {
  app.post(
    '/api/v1/seal/renewal',
    {
      schema: routeSchema({
        access: 'command',
        tag,
        summary:
          'Re-encrypt sealed values with the newest key, and seal the values that their schemas require',
        answers: { 202: sealRenewalSchema },
      }),
    },
    async (request, reply) => reply.status(202).send(await control.renewSeals(callerOf(request))),
  )
}
