import type { FastifyInstance, FastifyRequest } from 'fastify'
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import addFormats from 'ajv-formats'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { isPath } from '../../../actors/vocabulary/names.ts'
import type { ManifestSource } from '../../core/manifest/manifest-document.ts'
import { decodeText, EncodingFault } from '../../core/manifest/decode-text.ts'
import { hasEachKeyOnce, isTooDeep } from '../../core/manifest/read-json.ts'
import { SYNTAX_DEPTH_MAX } from '../../core/manifest/manifest-bounds.ts'
import { MANIFEST_BODY_BYTES_MAX, SOURCES_MEDIA_TYPE } from '../../core/contract/rest-terms.ts'
import type { Schema } from '../../core/manifest/json-schema.ts'
import { YAML_TYPE } from './representations.ts'
import { aliasAdder } from './add-aliases.ts'

const CONFIG = '/api/v1/config/'
const HISTORY = '/api/v1/history/'

/**
 * A ConfigSet path has as many segments as its author likes, a router's parameter has one. So the path is folded into
 * one percent-encoded segment before routing: `/api/v1/config/teams/a/key` becomes `/api/v1/config/%2Fteams%2Fa/key`,
 * a trailing slash (a list) stays, and the routes read as in the contract: `config/:path/:key`, `config/:path/`,
 * `history/:path`. A path that its caller had already encoded, or begun with a slash, is the same path. `others` are
 * further trees whose tail is one path, as that of the history is.
 */
export function rewriteConfigUrl(url: string, others: readonly string[] = []): string {
  const queryAt = url.indexOf('?')
  const pathname = queryAt < 0 ? url : url.slice(0, queryAt)
  const query = queryAt < 0 ? '' : url.slice(queryAt)
  const tree = [CONFIG, HISTORY, ...others].find(
    prefix => pathname.startsWith(prefix) && pathname.length > prefix.length,
  )
  if (tree === undefined) return url
  const tail = pathname.slice(tree.length)
  const isWhole = tree !== CONFIG
  const cut = isWhole ? tail.replace(/\/$/, '').length : tail.lastIndexOf('/')
  const last = isWhole ? '' : tail.slice(cut + 1)
  const path = foldPath(cut < 0 ? '' : tail.slice(0, cut))
  // Bad percent-encoding is left for the router to refuse.
  if (path === undefined) return url
  return isWhole ? `${tree}${path}${query}` : `${tree}${path}/${last}${query}`
}

const DEPLOYMENT = /^(\/api\/v1\/(?:deployments|engine-plans|engine-states|quotas)\/)([^?]+?)\/?(\?.*)?$/s
const STEERING = /\/(rollout\/[a-z]+|rollback|state\/push)$/

/** The same for a deployment. Only a `POST` has a verb behind the path, so a deployment may be called `rollback`. */
export function rewriteDeploymentUrl(url: string, method = 'GET'): string {
  const [, tree, tail = '', query = ''] = DEPLOYMENT.exec(url) ?? []
  const verb = method === 'POST' ? (STEERING.exec(tail)?.[0] ?? '') : ''
  const path = foldPath(tail.slice(0, tail.length - verb.length))
  return tree === undefined || path === undefined ? url : `${tree}${path}${verb}${query}`
}

function foldPath(encoded: string): string | undefined {
  try {
    return encodeURIComponent(`/${decodeURIComponent(encoded).replace(/^\/+/, '')}`)
  } catch {
    return undefined
  }
}

const TREE = '/api/v1/actors/'
const EVENTS = '/events'

/**
 * An actor's address holds slashes, a router's parameter none. So it is folded into one percent-encoded segment before
 * routing: `/api/v1/actors/sub/web/n1/events` becomes `/api/v1/actors/sub%2Fweb%2Fn1/events`. An address that came
 * encoded gives the same; for an address that itself ends in `/events` that is the way to say so.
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
    // Bad percent-encoding is left for the router to refuse.
    return url
  }
}

/** The ConfigSet path of a URL, or `KONOR_API_INVALID_REQUEST`. */
export function assertConfigPath(path: string): string {
  if (isPath(path)) return path
  const message = `${JSON.stringify(path)} is not a ConfigSet path: use names of a-z, 0-9, "-", "." and "_", separated by slashes. A key must follow a path. To list keys, end the path with a slash`
  throw new KonorError('KONOR_API_INVALID_REQUEST', message, { errors: [{ message }] })
}

/** Bodies are JSON, decoded strictly; the bytes stay at hand for the digest of idempotent requests. */
export function acceptJsonBodies(app: FastifyInstance): void {
  app.removeAllContentTypeParsers()
  app.addContentTypeParser(
    'application/json',
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) =>
      body.length === 0 ? undefined : parseJson(decodeBody(keepBytes(request, body))),
  )
}

/** Bodies are manifests: JSON or YAML text, kept as text for the manifest parser, or several named files. */
export function acceptManifestBodies(app: FastifyInstance): void {
  app.removeAllContentTypeParsers()
  // Of the routes, as a central that follows has no parser that bounds what it passes on.
  app.addHook('onRoute', route => {
    route.bodyLimit = MANIFEST_BODY_BYTES_MAX
  })
  const types = ['application/json', YAML_TYPE, 'application/x-yaml', 'text/yaml', 'text/plain']
  app.addContentTypeParser(types, { parseAs: 'buffer' }, async (request: FastifyRequest, body: Buffer) => ({
    sources: [{ file: 'request', text: decodeBody(keepBytes(request, body)) }],
  }))
  app.addContentTypeParser(
    SOURCES_MEDIA_TYPE,
    { parseAs: 'buffer' },
    async (request: FastifyRequest, body: Buffer) => parseSources(decodeBody(keepBytes(request, body))),
  )
}

export interface ManifestBody {
  readonly sources: readonly ManifestSource[]
}

function keepBytes(request: FastifyRequest, body: Buffer): Buffer {
  request.bodyBytes = body
  return body
}

function decodeBody(body: Buffer): string {
  try {
    return decodeText(body)
  } catch (cause) {
    const why = cause instanceof EncodingFault ? cause.message : 'is not UTF-8'
    throw new KonorError('KONOR_API_MALFORMED_BODY', `the body ${why}`, { cause })
  }
}

function parseJson(body: string): unknown {
  const value = parseSources(body)
  if (hasEachKeyOnce(body, value)) return value
  throw new KonorError('KONOR_API_MALFORMED_BODY', 'the body has a duplicate key in an object')
}

/** Without a look at each key: all that counts in there is text, of which there may be much. */
function parseSources(body: string): unknown {
  if (isTooDeep(body)) {
    const message = `the body has more than ${SYNTAX_DEPTH_MAX} levels of nesting`
    throw new KonorError('KONOR_API_MALFORMED_BODY', message, {
      details: { bound: 'SYNTAX_DEPTH_MAX', max: SYNTAX_DEPTH_MAX },
    })
  }
  try {
    return JSON.parse(body, mayHideProto(body) ? refuseProto : undefined)
  } catch (cause) {
    // Node quotes the text around the fault, and a body may hold secrets.
    const why =
      cause instanceof Error ? cause.message.replace(/,? *(\.{3})?".*is not valid JSON$/s, '') : 'not JSON'
    throw new KonorError('KONOR_API_MALFORMED_BODY', `the body is not well-formed JSON: ${why}`, { cause })
  }
}

/** Looking at every key is slow, so it is done only where the name stands in the text, written out or escaped. */
function mayHideProto(body: string): boolean {
  return body.includes('__proto__') || body.includes(String.raw`\u00`)
}

function refuseProto(key: string, value: unknown): unknown {
  if (key === '__proto__') throw new SyntaxError('the key __proto__ is not allowed')
  return value
}

/**
 * Validates requests by the route schemas. Text from the URL is coerced to the wanted type; a body never is: a number
 * written as text is an error of its author, not a number.
 */
export function validateRequests(app: FastifyInstance, components: Readonly<Record<string, Schema>>): void {
  // Checking the schemas themselves costs more than all else at a start. A test does it.
  const ofUrl = createValidator(components, { coerceTypes: true, validateSchema: false })
  const ofBody = createValidator(components, { coerceTypes: false, validateSchema: false })
  app.setValidatorCompiler(({ schema, httpPart }) =>
    compileWhenAsked(httpPart === 'body' ? ofBody : ofUrl, schema as object),
  )
  // Response schemas never filter a response, so that no field is dropped on the way out.
  const addAliases = aliasAdder(components)
  app.setSerializerCompiler(
    ({ schema }) =>
      data =>
        JSON.stringify(addAliases(schema as Schema, data)),
  )
}

/** Compiling what every route takes is most of what a start costs, and few routes are ever asked. */
function compileWhenAsked(ajv: Ajv2020, schema: object): ValidateFunction {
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

/** A JSON Schema 2020-12 validator that knows the components. */
export function createValidator(
  components: Readonly<Record<string, Schema>>,
  options: { readonly coerceTypes: boolean; readonly validateSchema?: boolean },
): Ajv2020 {
  const ajv = new Ajv2020({
    ...options,
    useDefaults: true,
    // So that a refusal can say what a text should have been.
    verbose: true,
    allErrors: true,
    strict: true,
    allowUnionTypes: true,
  })
  addFormats.default(ajv)
  for (const [name, schema] of Object.entries(components)) ajv.addSchema({ ...schema, $id: name })
  return ajv
}
