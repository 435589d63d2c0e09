import type { FastifyInstance } from 'fastify'
import type { ApiContext } from '../api-context.ts'
import { readerOf } from '../consistency.ts'
import { demandClusterWide } from '../guard-reads.ts'
import { allRoutesHave } from '../route-facts.ts'
import { callerOf } from '../authenticate.ts'
import { routeSchema } from '../schemas/route-schema.ts'
import { array, boolean, integer, nullable, object, ref, text, time } from '../../manifest/json-schema.ts'

const tag = 'seal'

const key = object({
  id: text(),
  createdAt: time,
  isNewest: { ...boolean, description: 'new values are sealed with it' },
  values: { ...integer, description: 'values in use that it sealed' },
})

/** The keys of sealed values. */
export function sealRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  allRoutesHave(app, { answeredBy: 'leader' })
  const status = object({
    keys: array(key),
    lost: { ...integer, description: 'values in use that no key here opens' },
    behind: { ...integer, description: 'ConfigSets and Namespaces that a renewal would seal anew' },
  })
  app.get(
    '/api/v1/seal',
    {
      schema: routeSchema({
        access: 'filtered',
        tag,
        summary: 'The keys that seal values',
        answers: { 200: status },
      }),
    },
    async request => {
      demandClusterWide(readerOf(context, request), 'the keys that seal values')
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
        summary: 'A new key, which seals values from then on',
        answers: { 201: key },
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
        summary: 'Take a key away that no value in use needs: what it sealed in the history is lost',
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
}

function renewalRoute(app: FastifyInstance, { control }: ApiContext): void {
  const requests = {
    ...array(text()),
    description: 'without a job: open requests with values under an older key, which no renewal changes',
  }
  const renewal = object(
    {
      job: nullable(ref('Job')),
      skipped: array(object({ path: text(), reason: text() })),
      left: { ...integer, description: 'ConfigSets and Namespaces that wait for the next renewal' },
    },
    { requests },
  )
  app.post(
    '/api/v1/seal/renewal',
    {
      schema: routeSchema({
        access: 'command',
        tag,
        summary: 'Seal with the newest key what older ones sealed, and what its schema wants sealed',
        answers: { 202: renewal },
      }),
    },
    async (request, reply) => reply.status(202).send(await control.renewSeals(callerOf(request))),
  )
}
