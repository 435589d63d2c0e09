import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { StateReads } from '../../../core/contract/reads.ts'
import type { EntryChange } from '../../../core/contract/writes.ts'
import { previewResponse, respondWithJob } from '../respond-with-job.ts'
import type { ApiContext } from '../api-context.ts'
import { setRouteDefaults } from '../route-defaults.ts'
import { callerOf } from '../authenticate.ts'
import { assertConfigPath } from '../parse-request.ts'
import { type PageQuery, pageRequest, encodeCursor, withOpaqueCursor } from '../cursor.ts'
import { requiredVersion, JSON_TYPE, RAW_TYPE, sendConfiguration, YAML_TYPE } from '../representations.ts'
import { atQuery, readsAt } from '../consistency.ts'
import { pageOf } from '../schemas/components.ts'
import {
  dryRunQuery,
  forceQuery,
  jobOrPreviewResponses,
  jobResponses,
  supersedeQuery,
  allowJumpQuery,
  forceChangeQuery,
  ignoreRequestsQuery,
  urgentQuery,
  pageQuery,
  query,
  addRoute,
} from '../schemas/route-schema.ts'
import { MANIFEST_BYTES_MAX } from '../../../core/manifest/manifest-bounds.ts'
import {
  anyValue,
  array,
  boolean,
  closed,
  integer,
  mapOf,
  ref,
  text,
} from '../../../core/manifest/json-schema.ts'
import type { Page, PathView } from '../../../core/contract/views.ts'
import { sealing, sealNew, startVersion } from '../../../core/contract/request-views.ts'

interface OfKey {
  readonly Params: { readonly path: string; readonly key: string }
}

const tag = 'config'
const pathParams = { path: text('the ConfigSet path. Slashes do not need to be encoded') }
const keyParams = { ...pathParams, key: text() }
const editQuery = {
  ...supersedeQuery,
  from: startVersion,
  ...urgentQuery,
  ...ignoreRequestsQuery,
  ...allowJumpQuery,
  ...forceChangeQuery,
}
const revealQuery = {
  reveal: {
    ...boolean,
    description: 'decrypt sealed values. Requires the publisher role and is recorded in the audit log',
  },
}
const versionQuery = { version: { ...integer, description: 'an earlier version of the ConfigSet' } }

export function configRoutes(app: FastifyInstance, context: ApiContext): void {
  setRouteDefaults(app, { holdsValues: true })
  readPaths(app, context)

  addRoute(app, 'GET', '/api/v1/config/:path/:key', {
    access: 'filtered',
    tag,
    summary: 'Get one key from the head version, or from `version`',
    query: query({ ...versionQuery, ...atQuery, ...revealQuery }),
    params: keyParams,
    answers: { 200: ref('Key'), 304: null },
    produces: [JSON_TYPE, YAML_TYPE, RAW_TYPE],
    config: { isVersioned: true },
    async handler(request, reply) {
      const { path, key } = request.params
      const reads = await readsAt(context, request, reply)
      const view = await reads.key(assertConfigPath(path), key, request.query.version)
      if (request.query.reveal === true) {
        const plain = await context.control.reveal(view.path, { [key]: view.value }, callerOf(request))
        const value = plain[key] ?? null
        const revealed = { ...view, value }
        return sendConfiguration(request, reply, revealed, value, true)
      }
      return sendConfiguration(request, reply, view, view.value)
    },
  })

  writeKeys(app, context)
}

function readPaths(app: FastifyInstance, context: ApiContext): void {
  const listSets = (reads: StateReads, prefix: string, page: PageQuery) =>
    withOpaqueCursor('config', reads.paths(prefix, pageRequest('config', page)))
  for (const url of ['/api/v1/config', '/api/v1/config/'])
    addRoute(app, 'GET', url, {
      access: 'filtered',
      tag,
      summary: 'List ConfigSets',
      query: pageQuery(atQuery),
      answers: { 200: pageOf('ConfigSet') },
      handler: async (request, reply) => listSets(await readsAt(context, request, reply), '/', request.query),
    })
  addRoute(app, 'GET', '/api/v1/config/:path/', {
    access: 'filtered',
    tag,
    summary:
      'Get the head version of a ConfigSet. With `recursive`, list the ConfigSets at and below the path',
    query: pageQuery({ ...versionQuery, ...atQuery, ...revealQuery, recursive: boolean }),
    params: pathParams,
    answers: { 200: { anyOf: [ref('Path'), pageOf('ConfigSet')] }, 304: null },
    produces: [JSON_TYPE, YAML_TYPE],
    config: { isVersioned: true },
    async handler(request, reply) {
      const path = assertConfigPath(request.params.path)
      const reads = await readsAt(context, request, reply)
      if (request.query.recursive === true) return listSets(reads, path, request.query)
      const { view, page } = await pageOfEntries(reads, path, request.query)
      const { entries: _entries, ...head } = view
      if (request.query.reveal === true) {
        const shown = Object.fromEntries(page.items.map(({ key, value }) => [key, value]))
        const plain = await context.control.reveal(path, shown, callerOf(request))
        const items = page.items.map(({ key }) => ({ key, value: plain[key] ?? null }))
        const revealed = { ...head, ...page, items }
        return sendConfiguration(request, reply, revealed, undefined, true)
      }
      return sendConfiguration(request, reply, { ...head, ...page })
    },
  })
}

function writeKeys(app: FastifyInstance, context: ApiContext): void {
  const { control } = context
  const change = async (
    request: FastifyRequest<OfKey & { Querystring: Pick<EntryChange, keyof typeof editQuery> }>,
    reply: FastifyReply,
    entries: Pick<EntryChange, 'set' | 'remove' | 'seal' | 'unseal'>,
  ): Promise<FastifyReply> => {
    const path = assertConfigPath(request.params.path)
    const version = requiredVersion(request.headers)
    const ifMatch = version === undefined ? {} : { ifMatch: { version, key: request.params.key } }
    return respondWithJob(
      context,
      request,
      reply,
      await control.changeEntries({ path, ...entries, ...ifMatch, ...request.query }, callerOf(request)),
    )
  }

  changeRoute(app, context)

  const seal = {
    ...boolean,
    description: 'whether to seal the value (default: unchanged, or as the schema requires)',
  }
  const body = closed({ value: anyValue }, { seal })
  addRoute(app, 'PUT', '/api/v1/config/:path/:key', {
    access: 'command',
    tag,
    summary: 'Set one key',
    query: query(editQuery),
    params: keyParams,
    body,
    answers: jobResponses,
    config: { isVersioned: true },
    handler: async (request, reply) => change(request, reply, editOf(request.params.key, request.body)),
  })

  addRoute(app, 'DELETE', '/api/v1/config/:path/:key', {
    access: 'command',
    tag,
    summary: 'Remove one key',
    query: query(editQuery),
    params: keyParams,
    answers: jobResponses,
    config: { isVersioned: true },
    handler: async (request, reply) => change(request, reply, { set: {}, remove: [request.params.key] }),
  })

  addRoute(app, 'DELETE', '/api/v1/config/:path/', {
    access: 'command',
    tag,
    summary: 'Delete a ConfigSet that no group uses',
    query: query({ ...forceQuery, ...urgentQuery }),
    params: pathParams,
    answers: jobResponses,
    config: { isVersioned: true },
    async handler(request, reply) {
      const path = assertConfigPath(request.params.path)
      const version = requiredVersion(request.headers)
      const { force = false, urgent = false } = request.query
      const job = await control.remove('configset', path, version, callerOf(request), { force, urgent })
      return respondWithJob(context, request, reply, job)
    },
  })
}

interface KeyBody {
  readonly value: CborValue
  readonly seal?: boolean
}

function editOf(
  key: string,
  { value, seal }: KeyBody,
): Pick<EntryChange, 'set' | 'remove' | 'seal' | 'unseal'> {
  const sealed = seal === undefined ? {} : { [seal ? 'seal' : 'unseal']: [key] }
  return { set: { [key]: value }, remove: [], ...sealed }
}

/** Changes several keys of one path in one job. */
function changeRoute(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'PATCH', '/api/v1/config/:path/', {
    access: 'command',
    tag,
    summary: 'Set and remove several keys of a ConfigSet in one job. `If-Match` takes the ConfigSet version',
    query: query({ ...editQuery, ...dryRunQuery }),
    params: pathParams,
    body: closed({}, { set: mapOf(anyValue), remove: array(text()), ...sealing, sealNew }),
    answers: jobOrPreviewResponses,
    config: { isVersioned: true },
    bodyLimit: MANIFEST_BYTES_MAX,
    async handler(request, reply) {
      const path = assertConfigPath(request.params.path)
      const version = requiredVersion(request.headers)
      const { set = {}, remove = [], ...sealed } = request.body
      const ifMatch = version === undefined ? {} : { ifMatch: { version } }
      const { dryRun, ...options } = request.query
      const change = { path, set, remove, ...sealed, ...ifMatch, ...options }
      return changeOrPreview(context, request, reply, change, dryRun)
    },
  })
}

export async function changeOrPreview(
  context: ApiContext,
  request: FastifyRequest,
  reply: FastifyReply,
  change: EntryChange,
  isDryRun = false,
): Promise<object> {
  const { control } = context
  const caller = callerOf(request)
  if (isDryRun) return previewResponse(context, request, await control.previewEntries(change, caller))
  return respondWithJob(context, request, reply, await control.changeEntries(change, caller))
}

export function historyRoutes(app: FastifyInstance, context: ApiContext): void {
  addRoute(app, 'GET', '/api/v1/history/:path', {
    access: 'filtered',
    tag: 'config',
    summary: 'List the versions of a ConfigSet, newest first',
    query: pageQuery({
      ...atQuery,
      changes: { ...boolean, description: 'include the changed keys and the job outcome of each version' },
      key: text('return only the versions that changed this key, each with its change'),
    }),
    params: { path: text('the ConfigSet path. Slashes do not need to be encoded') },
    answers: { 200: pageOf('History') },
    async handler(request, reply) {
      const { params, query } = request
      const path = assertConfigPath(params.path)
      const list = `history${path}`
      const page = pageRequest(list, query)
      const reads = await readsAt(context, request, reply)
      const includesChanges = query.changes === true || query.key !== undefined
      return withOpaqueCursor(
        list,
        includesChanges ? await reads.changes(path, page, query.key) : reads.history(path, page),
      )
    },
  })
}

export interface Entry {
  readonly key: string
  readonly value: CborValue
}

/**
 * Returns one page of a path's keys, sorted. The cursor includes the version, so that all pages come from one
 * immutable version.
 */
async function pageOfEntries(
  reads: Pick<StateReads, 'path'>,
  path: string,
  query: PageQuery & { readonly version?: number },
): Promise<{ readonly view: PathView; readonly page: Page<Entry> }> {
  const list = `config${path}/`
  const { limit, cursor } = pageRequest(list, query)
  const [, versionText, after] = /^(\d+):(.*)$/s.exec(cursor ?? '') ?? []
  const version = versionText === undefined ? query.version : Number(versionText)
  const view = await reads.path(path, version)
  const keys = Object.keys(view.entries).sort()
  const start = after === undefined ? 0 : keys.findIndex(key => key > after)
  const taken = start < 0 ? [] : keys.slice(start, start + limit)
  const last = taken.at(-1)
  const isEnd = last === undefined || last === keys.at(-1)
  const items = taken.map(key => ({ key, value: view.entries[key] ?? null }))
  return { view, page: { items, next: isEnd ? null : encodeCursor(list, `${view.version}:${last}`) } }
}
