import type { FastifyDynamicSwaggerOptions } from '@fastify/swagger'
import type { FastifyContextConfig } from 'fastify'
import { API_VERSION } from '../../core/manifest/schemas.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import { PROBLEM_MEDIA_TYPE } from '../../core/contract/problem.ts'
import { EVENT_STREAM } from './event-stream.ts'
import { JSON_TYPE, RAW_TYPE, YAML_TYPE } from './representations.ts'

const DESCRIPTION = `Konorkestra rolls configuration out to processes, and rolls it back when they reject it.

Errors are RFC 9457 problem details with a stable \`code\`. Each code has a documentation page.

Writes return 202 with a job. Send \`Prefer: wait=SECONDS\` to wait for the job to finish. Send \`If-Match\`
with a version for a compare-and-set. Send \`Idempotency-Key\` to make a write safe to retry. A write that
does not list that header runs again when you repeat it.

Every response has a \`Konor-Index\` header. Pass it as \`?index=\` to wait until a central has reached that
position, or use \`?fresh=true\` for a linearizable read. A response with \`Konor-Stale\` comes from a central
that has had no contact with a leader for that many seconds.

You can percent-encode a whole path parameter, including its slashes.`

/** The parts of an OpenAPI document that this package modifies. */
interface OpenApiDocument {
  readonly paths?: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Record<string, Schema> }
}

type Content = Record<string, { schema: Schema }>

interface Operation {
  operationId?: string
  parameters?: unknown[]
  readonly security?: readonly unknown[]
  readonly requestBody?: { required?: boolean; content: Content }
  readonly responses: Record<string, { description?: string; headers?: object; readonly content?: Content }>
}

const schemaRef = (name: string): { readonly $ref: string } => ({ $ref: `#/components/schemas/${name}` })

/** Returns the options for generating the OpenAPI 3.1 document from the route schemas. */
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
      servers: [{ url: '/', description: 'The central that serves this document' }],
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
      completeDocument(('openapiObject' in document ? document.openapiObject : {}) as OpenApiDocument, facts),
    refResolver: {
      buildLocalReference: (json, _baseUri, _fragment, index) =>
        typeof json['$id'] === 'string' ? json['$id'] : `schema${index}`,
    },
  }
}

/**
 * Adds what route schemas omit and client generators need: operation IDs, request and response headers, and bodies
 * that a parser transforms before validation.
 */
function completeDocument(
  document: OpenApiDocument,
  facts: ReadonlyMap<string, FastifyContextConfig>,
): OpenApiDocument {
  for (const [path, operations] of Object.entries(document.paths ?? {}))
    for (const [method, operation] of Object.entries(operations)) {
      const config = facts.get(`${method} ${path}`) ?? {}
      const { isVersioned = false, takesManifests = false } = config
      operation.operationId = operationId(method, path)
      const headers =
        method === 'get' ? readHeaders(path, isVersioned) : writeHeaders(method, config, operation)
      if (headers.length > 0) operation.parameters = [...(operation.parameters ?? []), ...headers]
      if (takesManifests) documentManifests(operation)
      if (returnsJob(operation)) operation.responses['422'] = jobFailed()
      documentOptionalBody(operation)
      for (const [status, response] of Object.entries(operation.responses)) {
        response.headers = responseHeaders(status, method, isVersioned, operation)
        documentTexts(response.content ?? {})
      }
    }
  Object.assign(document.components.schemas, { Manifest: manifest })
  return nameSchemas(document)
}

/** Maps `GET /api/v1/groups/{name}/nodes` to `getGroupsNameNodes`. A trailing slash appends `List`. */
function operationId(method: string, path: string): string {
  const words = path
    .replace(/^\/api\/v1\//, '')
    .split(/[^a-zA-Z0-9]+/)
    .filter(Boolean)
  const schemaRef = words.map(word => word[0]?.toUpperCase() + word.slice(1)).join('')
  return `${method}${schemaRef}${path.endsWith('/') && path !== '/' ? 'List' : ''}`
}

function readHeaders(path: string, isVersioned: boolean): object[] {
  if (path === '/api/v1/events')
    return [header('Last-Event-ID', 'Resume after the event with this `id`. Takes precedence over `since`.')]
  return isVersioned
    ? [header('If-None-Match', 'A cached `ETag`. The response is 304 if it is still current.')]
    : []
}

function writeHeaders(method: string, config: FastifyContextConfig, operation: Operation): object[] {
  if (operation.security?.length === 0) return []
  const once = header(
    'Idempotency-Key',
    'Central applies repeated writes with the same key only once, for 24 hours.',
  )
  const writes = [
    ...(config.happensAgain === true ? [] : [once]),
    header(
      'Konor-Message',
      'A one-line, percent-encoded reason for the change. It appears in the job, the audit log and the server log.',
    ),
    header('Konor-Message-Body', 'The further lines of the reason, percent-encoded.'),
  ]
  if (!returnsJob(operation)) return writes
  writes.unshift(
    header(
      'Prefer',
      '`wait=SECONDS` delays the response until the job finishes or the time expires. With `keep-edits=default`, `keepEdits=true` counts as omitted.',
    ),
  )
  if (config.isVersioned !== true && method !== 'delete') return writes
  return [
    ...writes,
    header('If-Match', 'The expected `ETag`, such as `"7"`. The response is 412 if it does not match.'),
    header('If-None-Match', '`*` requires that the resource does not exist yet.'),
  ]
}

function responseHeaders(status: string, method: string, isVersioned: boolean, operation: Operation): object {
  const all = {
    'Konor-Index': responseHeader(
      'The journal position of this central. Pass it as `?index=` to read at least this state.',
    ),
  }
  if (status === 'default')
    return {
      ...all,
      'Retry-After': responseHeader('Seconds to wait before a retry, for status 429 and 503.'),
    }
  if (method !== 'get' && returnsJob(operation))
    return {
      ...all,
      Location: responseHeader('The URL of the job.'),
      'Preference-Applied': responseHeader('The maximum wait time that central applied.'),
    }
  if (!isVersioned) return all
  return { ...all, ETag: responseHeader('The version of the resource.'), Vary: responseHeader('`Accept`') }
}

const returnsJob = ({ responses }: Operation): boolean =>
  responses['202']?.content?.[JSON_TYPE]?.schema['$ref'] === schemaRef('Job').$ref
const text: Schema = { type: 'string' }
const header = (name: string, description: string): object => ({
  name,
  in: 'header',
  required: false,
  schema: text,
  description,
})
const responseHeader = (description: string): object => ({ schema: text, description })

const manifest: Schema = {
  type: 'object',
  required: ['apiVersion', 'kind', 'metadata', 'spec'],
  properties: {
    apiVersion: { const: API_VERSION },
    kind: text,
    metadata: { type: 'object' },
    spec: { type: 'object' },
  },
  description: 'One manifest document, as defined in docs/reference/manifest.schema.json',
}

const jobFailed = (): Operation['responses'][string] => ({
  description:
    'An error. With `Prefer: wait`, the code can be `KONOR_API_JOB_FAILED`. That error also includes every field of the `Job`.',
  content: { [PROBLEM_MEDIA_TYPE]: { schema: schemaRef('Problem') } },
})

/** A route treats a missing body as null. Clients see it as an optional body. */
function documentOptionalBody({ requestBody }: Operation): void {
  const json = requestBody?.content[JSON_TYPE]
  const type = json?.schema['type']
  if (requestBody === undefined || json === undefined || !Array.isArray(type) || !type.includes('null'))
    return
  requestBody.required = false
  json.schema = { ...json.schema, type: 'object' }
}

/** A route has one schema for all its media types, but streams and raw values are text. */
function documentTexts(content: Record<string, { schema: Schema }>): void {
  if (content[JSON_TYPE] === undefined) return
  for (const type of [EVENT_STREAM, RAW_TYPE]) if (type in content) content[type] = { schema: text }
}

function documentManifests(operation: Operation): void {
  const sources = operation.requestBody?.content[JSON_TYPE]?.schema
  if (operation.requestBody === undefined || sources === undefined) return
  operation.requestBody.content = {
    [JSON_TYPE]: {
      schema: { anyOf: [schemaRef('Manifest'), { type: 'array', items: schemaRef('Manifest') }] },
    },
    [YAML_TYPE]: { schema: { type: 'string', description: 'YAML documents, separated by `---`' } },
    [SOURCES_MEDIA_TYPE]: { schema: sources },
  }
}

/**
 * Moves each inline object schema into the named components, because generators create poor types for anonymous
 * schemas. A page of `Job` becomes `JobPage`, and others get names such as `PostKeysBody` and `PostKeysAnswer`.
 */
function nameSchemas(document: OpenApiDocument): OpenApiDocument {
  const { schemas } = document.components
  const lift = (schema: Schema, otherwise: string): Schema => {
    const choices = schema['anyOf'] as readonly Schema[] | undefined
    if (choices !== undefined) return { ...schema, anyOf: choices.map(choice => lift(choice, otherwise)) }
    if (schema['properties'] === undefined) return schema
    const name = pageName(schema) ?? otherwise
    if (JSON.stringify((schemas[name] ??= schema)) !== JSON.stringify(schema))
      throw new Error(`two schemas have the name ${name}: move one to the components`)
    return schemaRef(name)
  }
  for (const operations of Object.values(document.paths ?? {}))
    for (const { operationId = '', requestBody, responses } of Object.values(operations)) {
      const name = operationId.charAt(0).toUpperCase() + operationId.slice(1)
      for (const [type, body] of Object.entries(requestBody?.content ?? {}))
        body.schema = lift(body.schema, type === SOURCES_MEDIA_TYPE ? 'ManifestSources' : `${name}Body`)
      for (const { content = {} } of Object.values(responses))
        for (const answer of Object.values(content)) answer.schema = lift(answer.schema, `${name}Answer`)
    }
  return document
}

function pageName(schema: Schema): string | undefined {
  const { items, next, ...more } = schema['properties'] as Record<string, { items?: { $ref?: string } }>
  const item = items?.items?.$ref?.split('/').at(-1)
  return item === undefined || next === undefined || Object.keys(more).length > 0 ? undefined : `${item}Page`
}
