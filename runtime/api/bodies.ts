import type { FastifyInstance, FastifyRequest } from 'fastify'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { ManifestSource } from '../manifest/manifest-document.ts'
import { decodeText, EncodingFault } from '../manifest/decode-text.ts'
import { hasEachKeyOnce, isTooDeep } from '../manifest/read-json.ts'
import { SYNTAX_DEPTH_MAX } from '../manifest/manifest-bounds.ts'
import { MANIFEST_BODY_BYTES_MAX, SOURCES_MEDIA_TYPE } from '../control/rest-terms.ts'
import { YAML_TYPE } from './negotiate.ts'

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
  throw new KonorError('KONOR_API_MALFORMED_BODY', 'a key stands twice in one object of the body')
}

/** Without a look at each key: all that counts in there is text, of which there may be much. */
function parseSources(body: string): unknown {
  if (isTooDeep(body)) {
    const message = `the body has more than ${SYNTAX_DEPTH_MAX} arrays and objects inside each other`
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
  if (key === '__proto__') throw new SyntaxError('the key __proto__ is refused')
  return value
}
