import type { FastifyInstance, FastifyRequest } from 'fastify'
import { addressNamed } from '../../../../actors/domain/address.ts'
import type { SourceView } from '../../../core/contract/source-views.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { boolean, object, oneOf, ref } from '../../../core/manifest/json-schema.ts'
import { respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { callerOf } from '../authenticate.ts'
import { readerOf } from '../consistency.ts'
import { pageRequest, withOpaqueCursor } from '../cursor.ts'
import { requiredVersion } from '../representations.ts'
import { pageOf } from '../schemas/components.ts'
import { forceQuery, jobResponses, nameParam, pageQuery, query, addRoute } from '../schemas/route-schema.ts'

/** Webhooks are unauthenticated, and each is buffered in memory until it is verified. */
const HOOK_BYTES_MAX = 5 * 1024 * 1024

const tag = 'sources'
const url = '/api/v1/sources'
const params = nameParam
/** Only the leader polls sources. */
const config = { answeredBy: 'leader' } as const

/** A Source's problems quote its documents, and a Source without an owner can hold documents of all teams. */
export function maySeeSource(reader: Reader, { name, status }: SourceView): boolean {
  return (
    reader.mayList(addressNamed('source', name)) &&
    !status.documents.some(({ address }) => reader.mentionsHidden(address))
  )
}

function shown(context: ApiContext, request: FastifyRequest, source: SourceView): SourceView {
  if (maySeeSource(readerOf(context, request), source)) return source
  throw viewDenied(`all resources of source ${source.name}`)
}

export async function syncSource(context: ApiContext, request: FastifyRequest, name: string, prune: boolean) {
  shown(context, request, context.control.source(name))
  const { changes, source } = await context.control.syncSource(name, { prune }, callerOf(request))
  return { changes, source: shown(context, request, source) }
}

export function sourceRoutes(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  addRoute(app, 'GET', url, {
    access: 'filtered',
    tag,
    summary:
      'List sources with their sync status. Includes only sources whose resources the caller can all view',
    query: pageQuery(),
    answers: { 200: pageOf('Source') },
    config,
    async handler(request) {
      const reader = readerOf(context, request)
      const { items, next } = control.sources(pageRequest(tag, request.query))
      return withOpaqueCursor(tag, { items: items.filter(source => maySeeSource(reader, source)), next })
    },
  })

  addRoute(app, 'GET', `${url}/:name`, {
    access: 'filtered',
    tag,
    summary: 'Get a source',
    params,
    answers: { 200: ref('Source') },
    config,
    handler: async request => shown(context, request, control.source(request.params.name)),
  })
  const summary = 'Delete a source. Its resources remain and can be edited manually'
  addRoute(app, 'DELETE', `${url}/:name`, {
    access: 'command',
    tag,
    summary,
    query: query(forceQuery),
    params,
    answers: jobResponses,
    async handler(request, reply) {
      const version = requiredVersion(request.headers)
      const job = await control.remove('source', request.params.name, version, callerOf(request))
      return respondWithJob(context, request, reply, job)
    },
  })

  addRoute(app, 'POST', `${url}/:name/sync`, {
    access: 'filtered-command',
    tag,
    summary:
      'Sync a source now and wait for the result. `source.status.state` shows whether the sync was complete',
    query: query({
      prune: { ...boolean, description: 'prune resources even if most of the source was removed at once' },
    }),
    params,
    answers: { 200: ref('Sync') },
    handler: request => syncSource(context, request, request.params.name, request.query.prune === true),
  })
}

export function gitHookRoute(app: FastifyInstance, { control }: ApiContext): void {
  // The signature covers the raw bytes, regardless of content type.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
  const answer = object({ outcome: oneOf('woken', 'other-branch') })
  addRoute(app, 'POST', '/api/v1/hooks/git', {
    access: 'public',
    tag,
    summary:
      'Receive a GitHub, GitLab, Gitea or Forgejo webhook, and sync the sources whose `webhookSecretFile` matches its signature',
    answers: { 200: answer },
    bodyLimit: HOOK_BYTES_MAX,
    async handler(request, reply) {
      const outcome = await control.wakeSources({
        headers: request.headers,
        body: Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0),
      })
      if (outcome !== 'unsigned') return { outcome }
      return app.deny(
        request,
        reply,
        'the webhook signature does not match the webhookSecretFile of any source',
      )
    },
  })
}
