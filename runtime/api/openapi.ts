import type { FastifyDynamicSwaggerOptions } from '@fastify/swagger'
import type { FastifyContextConfig } from 'fastify'
import { API_VERSION } from '../manifest/schemas.ts'
import type { Schema } from '../manifest/json-schema.ts'
import { SOURCES_MEDIA_TYPE } from '../control/rest-terms.ts'
import { JSON_TYPE, YAML_TYPE } from './representations.ts'

const DESCRIPTION = `Rolls configuration out to every process on every node, safely, and can show that it did.

Errors are RFC 9457 problems with a stable \`code\`; every code has a page. Writes answer 202 with the job,
or wait for its end with \`Prefer: wait=SECONDS\`. Every answer carries \`Konor-Index\`; \`?index=\` waits until
the replica has folded it and \`?fresh=true\` reads behind a barrier. \`If-Match\` with a version is a
compare-and-set; \`Idempotency-Key\` makes a repeated write one write.`

/** How the OpenAPI 3.1 document is made from the route schemas. */
export function openApiOptions(version: string): FastifyDynamicSwaggerOptions {
  const facts = new Map<string, FastifyContextConfig>()
  return {
    openapi: {
      openapi: '3.1.0',
      info: {
        title: 'Konorkestra',
        description: DESCRIPTION,
        version,
        license: { name: 'MIT', identifier: 'MIT' },
      },
      components: {
        securitySchemes: {
          apiKey: { type: 'apiKey', in: 'header', name: 'X-API-Key' },
          bearer: { type: 'http', scheme: 'bearer' },
        },
      },
      security: [{ apiKey: [] }, { bearer: [] }],
    },
    transform({ schema, url, route }) {
      const path = url.replaceAll(/:(\w+)/g, '{$1}')
      facts.set(`${String(route.method).toLowerCase()} ${path}`, route.config ?? {})
      return { schema, url }
    },
    transformObject: document =>
      documentEdges(('openapiObject' in document ? document.openapiObject : {}) as OpenApiDocument, facts),
    refResolver: {
      buildLocalReference: (json, _baseUri, _fragment, index) =>
        typeof json['$id'] === 'string' ? json['$id'] : `schema${index}`,
    },
  }
}

/** The parts of an OpenAPI document that are written here. */
interface OpenApiDocument {
  readonly paths?: Readonly<Record<string, Readonly<Record<string, Operation>>>>
}

interface Operation {
  operationId?: string
  parameters?: unknown[]
  requestBody?: { content: Readonly<Record<string, { readonly schema: Schema }>> }
  responses: Readonly<
    Record<string, { headers?: object; readonly content?: Readonly<Record<string, unknown>> }>
  >
}

/**
 * Completes the document with what route schemas do not say: names of operations, headers of requests and answers, and
 * the bodies that a parser turns into another shape before they are validated. Clients are generated from it.
 */
function documentEdges(
  document: OpenApiDocument,
  facts: ReadonlyMap<string, FastifyContextConfig>,
): OpenApiDocument {
  for (const [path, operations] of Object.entries(document.paths ?? {}))
    for (const [method, operation] of Object.entries(operations)) {
      const { isVersioned = false, takesManifests = false } = facts.get(`${method} ${path}`) ?? {}
      operation.operationId = operationId(method, path)
      const headers = requestHeaders(method, isVersioned, operation)
      if (headers.length > 0) operation.parameters = [...(operation.parameters ?? []), ...headers]
      if (takesManifests) documentManifests(operation)
      for (const [status, response] of Object.entries(operation.responses))
        response.headers = answerHeaders(status, method, isVersioned, operation)
    }
  return document
}

/** `GET /api/v1/groups/{name}/nodes` is `getGroupsNameNodes`; a slash at the end makes a path a list. */
function operationId(method: string, path: string): string {
  const words = path
    .replace(/^\/api\/v1\//, '')
    .split(/[^a-zA-Z0-9]+/)
    .filter(Boolean)
  const named = words.map(word => word[0]?.toUpperCase() + word.slice(1)).join('')
  return `${method}${named}${path.endsWith('/') && path !== '/' ? 'List' : ''}`
}

function requestHeaders(method: string, isVersioned: boolean, operation: Operation): object[] {
  const isRead = method === 'get' || method === 'head'
  if (isRead)
    return isVersioned
      ? [header('If-None-Match', 'the `ETag` that the reader has: 304 when it still holds')]
      : []
  if (!makesJob(operation)) return []
  const writes = [
    header('Prefer', '`wait=SECONDS`: answer when the job has ended, or when the time is up'),
    header('Idempotency-Key', 'makes a repeated write one write, for 24 hours'),
    header('Konor-Message', 'why, in one line, percent-encoded: for the job, the audit and the log'),
  ]
  if (!isVersioned && method !== 'delete') return writes
  return [
    ...writes,
    header('If-Match', 'the `ETag` that must still hold, as `"7"`; 412 when it does not'),
    header('If-None-Match', '`*`: it must not exist yet'),
  ]
}

function answerHeaders(status: string, method: string, isVersioned: boolean, operation: Operation): object {
  const all = { 'Konor-Index': answered('how far this replica was: pass it on as `?index=`') }
  if (status === 'default') return { ...all, 'Retry-After': answered('seconds, of 429 and 503') }
  if (method !== 'get' && makesJob(operation))
    return {
      ...all,
      Location: answered('the job'),
      'Preference-Applied': answered('how long was waited at most'),
    }
  if (!isVersioned) return all
  return { ...all, ETag: answered('the version'), Vary: answered('`Accept`') }
}

const makesJob = ({ responses }: Operation): boolean => responses['202'] !== undefined
const text: Schema = { type: 'string' }
const header = (name: string, description: string): object => ({
  name,
  in: 'header',
  required: false,
  schema: text,
  description,
})
const answered = (description: string): object => ({ schema: text, description })

function documentManifests(operation: Operation): void {
  const sources = operation.requestBody?.content[JSON_TYPE]?.schema
  if (operation.requestBody === undefined || sources === undefined) return
  const manifest: Schema = {
    type: 'object',
    required: ['apiVersion', 'kind', 'metadata', 'spec'],
    properties: {
      apiVersion: { const: API_VERSION },
      kind: text,
      metadata: { type: 'object' },
      spec: { type: 'object' },
    },
    description: 'One document, as docs/reference/manifest.schema.json has it',
  }
  operation.requestBody.content = {
    [JSON_TYPE]: { schema: { anyOf: [manifest, { type: 'array', items: manifest }] } },
    [YAML_TYPE]: { schema: { type: 'string', description: 'Documents as YAML, with `---` between them' } },
    [SOURCES_MEDIA_TYPE]: { schema: sources },
  }
}
