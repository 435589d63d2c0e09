import type { FastifyInstance, FastifyRequest } from 'fastify'
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { isPath } from '../../../actors/domain/names.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { decodeText, EncodingError } from '../../core/manifest/decode-text.ts'
import { hasEachKeyOnce, isTooDeep } from '../../core/manifest/read-json.ts'
import { SYNTAX_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import { MANIFEST_BODY_BYTES_MAX, SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { YAML_TYPE } from './representations.ts'
import { hashRequest } from './authenticate.ts'
import { invalidRequest } from './error-handler.ts'
import { SourcesReader } from './sources-reader.ts'

const CONFIG = '/api/v1/config/'
const HISTORY = '/api/v1/history/'
const USAGE = '/api/v1/usage/'

/**
 * Collapses a ConfigSet path into one percent-encoded segment before routing, because a route parameter matches only
 * one segment. `/api/v1/config/teams/a/key` becomes `/api/v1/config/%2Fteams%2Fa/key`, and a trailing slash (a list)
 * is preserved. The routes then match the contract: `config/:path/:key`, `config/:path/` and `history/:path`. An
 * already encoded path, or one with a leading slash, yields the same result. `others` lists further prefixes whose
 * whole tail is a path, as for history.
 */
export function rewriteConfigUrl(url: string, others: readonly string[] = []): string {
  const queryAt = url.indexOf('?')
  const pathname = queryAt < 0 ? url : url.slice(0, queryAt)
  const query = queryAt < 0 ? '' : url.slice(queryAt)
  const tree = [CONFIG, HISTORY, USAGE, ...others].find(
    prefix => pathname.startsWith(prefix) && pathname.length > prefix.length,
  )
  if (tree === undefined) return url
  const tail = pathname.slice(tree.length)
  const isWhole = tree !== CONFIG
  const cut = isWhole ? tail.replace(/\/$/, '').length : tail.lastIndexOf('/')
  const last = isWhole ? '' : tail.slice(cut + 1)
  const path = encodeAsOneSegment(cut < 0 ? '' : tail.slice(0, cut))
  // The router rejects invalid percent-encoding.
  if (path === undefined) return url
  return isWhole ? `${tree}${path}${query}` : `${tree}${path}/${last}${query}`
}

const DEPLOYMENT = /^(\/api\/v1\/(?:deployments|engine-plans|engine-states|quotas)\/)([^?]+?)\/?(\?.*)?$/s
const CONTROL_SUFFIX = /\/(rollout\/[a-z]+|rollback|state\/push)$/

/**
 * Like `rewriteConfigUrl`, for deployments. Only a `POST` has an action after the path, so a deployment may be named
 * `rollback`.
 */
export function rewriteDeploymentUrl(url: string, method = 'GET'): string {
  const [, tree, tail = '', query = ''] = DEPLOYMENT.exec(url) ?? []
  const verb = method === 'POST' ? (CONTROL_SUFFIX.exec(tail)?.[0] ?? '') : ''
  const path = encodeAsOneSegment(tail.slice(0, tail.length - verb.length))
  return tree === undefined || path === undefined ? url : `${tree}${path}${verb}${query}`
}

function encodeAsOneSegment(encoded: string): string | undefined {
  try {
    return encodeURIComponent(`/${decodeURIComponent(encoded).replace(/^\/+/, '')}`)
  } catch {
    return undefined
  }
}

const TREE = '/api/v1/actors/'
const EVENTS = '/events'

/**
 * Collapses an actor address into one percent-encoded segment before routing, because a route parameter cannot contain
 * slashes. `/api/v1/actors/sub/web/n1/events` becomes `/api/v1/actors/sub%2Fweb%2Fn1/events`. An already encoded
 * address yields the same result. An address that ends in `/events` must be sent encoded.
 */
export function rewriteActorUrl(url: string): string {
  const queryAt = url.indexOf('?')
  const pathname = queryAt < 0 ? url : url.slice(0, queryAt)
  if (!pathname.startsWith(TREE)) return url
  const tail = pathname.slice(TREE.length)
  const isEvents = tail.endsWith(EVENTS)
  const address = isEvents ? tail.slice(0, -EVENTS.length) : tail
  if (address === '') return url
  const query = queryAt < 0 ? '' : url.slice(queryAt)
  try {
    return `${TREE}${encodeURIComponent(decodeURIComponent(address))}${isEvents ? EVENTS : ''}${query}`
  } catch {
    // The router rejects invalid percent-encoding.
    return url
  }
}

/** Returns a valid ConfigSet path, or throws `KONOR_API_INVALID_REQUEST`. */
export function assertConfigPath(path: string): string {
  if (isPath(path)) return path
  const message = `${JSON.stringify(path)} is not a ConfigSet path: use names of a-z, 0-9, "-", "." and "_", separated by slashes. A key must follow a path. To list keys, end the path with a slash`
  throw invalidRequest(message)
}

/** Parses bodies as strict JSON. */
export function acceptJsonBodies(app: FastifyInstance): void {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => {
      hashRequest(request, body)
      return body.length === 0 ? undefined : parseJson(decodeBody(body))
    },
  )
}

/** A body of this size is read one file at a time. */
const LARGE_BODY_BYTES_MIN = 1024 * 1024

/** Accepts manifests as JSON or YAML text, which the manifest parser reads later, or as several named files. */
export function acceptManifestBodies(app: FastifyInstance): void {
  app.removeAllContentTypeParsers()
  // Set the limit per route, because a follower forwards bodies without running a parser.
  app.addHook('onRoute', route => {
    route.bodyLimit = MANIFEST_BODY_BYTES_MAX
  })
  const take = (request: FastifyRequest, body: Buffer): Buffer => {
    hashRequest(request, body)
    return body
  }
  const reader = new SourcesReader(parseSources)
  const sourcesOf = (body: Buffer): unknown =>
    (body.length >= LARGE_BODY_BYTES_MIN ? reader.read(body) : undefined) ?? parseSources(decodeBody(body))
  const types = ['application/json', YAML_TYPE, 'application/x-yaml', 'text/yaml', 'text/plain']
  app.addContentTypeParser(types, { parseAs: 'buffer' }, async (request: FastifyRequest, body: Buffer) => ({
    sources: [{ file: 'request', text: decodeBody(take(request, body)) }],
  }))
  app.addContentTypeParser(
    SOURCES_MEDIA_TYPE,
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => sourcesOf(take(request, body)),
  )
}

export interface ManifestBody {
  readonly sources: readonly ManifestSource[]
}

function decodeBody(body: Buffer): string {
  try {
    return decodeText(body)
  } catch (cause) {
    const why = cause instanceof EncodingError ? cause.message : 'is not UTF-8'
    throw new KonorError('KONOR_API_MALFORMED_BODY', `the body ${why}`, { cause })
  }
}

function parseJson(body: string): unknown {
  const value = parseSources(body)
  if (hasEachKeyOnce(body, value)) return value
  throw new KonorError('KONOR_API_MALFORMED_BODY', 'the body has a duplicate key in an object')
}

/** Skips the duplicate key check, because the content is mostly text and may be large. */
function parseSources(body: string): unknown {
  if (isTooDeep(body)) {
    const message = `the body has more than ${SYNTAX_DEPTH_MAX} levels of nesting`
    throw new KonorError('KONOR_API_MALFORMED_BODY', message, {
      details: { bound: 'SYNTAX_DEPTH_MAX', max: SYNTAX_DEPTH_MAX },
    })
  }
  try {
    return JSON.parse(body, mayContainProto(body) ? refuseProto : undefined)
  } catch (cause) {
    // Node quotes the text around the error, and a body may contain secrets.
    const why =
      cause instanceof Error ? cause.message.replace(/,? *(\.{3})?".*is not valid JSON$/s, '') : 'not JSON'
    throw new KonorError('KONOR_API_MALFORMED_BODY', `the body is not well-formed JSON: ${why}`, { cause })
  }
}

/** Checking every key is slow, so it is done only if the text may contain `__proto__`, literally or escaped. */
function mayContainProto(body: string): boolean {
  return body.includes('__proto__') || body.includes(String.raw`\u00`)
}

function refuseProto(key: string, value: unknown): unknown {
  if (key === '__proto__') throw new SyntaxError('the key __proto__ is not allowed')
  return value
}

/**
 * Validates requests against the route schemas. URL values are coerced to the declared type. Body values never are, so
 * a number sent as a string is an error.
 */
export function validateRequests(app: FastifyInstance, components: Readonly<Record<string, Schema>>): void {
  // Validating the schemas themselves would dominate startup time. A test does it instead.
  const ofUrl = createValidator(components, { coerceTypes: 'array', validateSchema: false })
  const ofBody = createValidator(components, { coerceTypes: false, validateSchema: false })
  app.setValidatorCompiler(({ schema, httpPart }) =>
    compileLazily(httpPart === 'body' ? ofBody : ofUrl, schema as object),
  )
  // Response schemas never filter a response, so that no field is dropped.
  app.setSerializerCompiler(() => data => JSON.stringify(data))
}

/** Compiles lazily, because compiling every schema dominates startup time and most routes are never called. */
function compileLazily(ajv: Ajv2020, schema: object): ValidateFunction {
  let compiled: ValidateFunction | undefined
  const validate = (data: unknown) => {
    compiled ??= ajv.compile(schema)
    const isValid = compiled(data)
    validate.errors = compiled.errors ?? null
    return isValid
  }
  validate.errors = null as ValidateFunction['errors']
  return validate as ValidateFunction
}

/** Creates a JSON Schema 2020-12 validator with the components registered. */
export function createValidator(
  components: Readonly<Record<string, Schema>>,
  options: { readonly coerceTypes: boolean | 'array'; readonly validateSchema?: boolean },
): Ajv2020 {
  const ajv = new Ajv2020({
    ...options,
    useDefaults: true,
    // Lets an error message include an example of a valid value.
    verbose: true,
    allErrors: true,
    strict: true,
    allowUnionTypes: true,
    // A route's first request waits for the compilation, and the optimizer only shortens the generated code.
    code: { optimize: false },
  })
  addFormats.default(ajv)
  for (const [name, schema] of Object.entries(components)) ajv.addSchema({ ...schema, $id: name })
  return ajv
}
