import type { IncomingHttpHeaders } from 'node:http'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { yamlText } from '../../lib/ports/yaml-text.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'

export const JSON_TYPE = 'application/json'
export const YAML_TYPE = 'application/yaml'
export const RAW_TYPE = 'text/plain'

/** Other names under which the same representations are asked for. */
const ALIASES: Readonly<Record<string, string>> = {
  'application/x-yaml': YAML_TYPE,
  'text/yaml': YAML_TYPE,
  'application/octet-stream': RAW_TYPE,
}

interface Range {
  readonly type: string
  readonly quality: number
}

/**
 * The representation to answer with, of those offered (best first), by RFC 9110 `Accept`. A caller that accepts
 * anything gets the first. Throws `KONOR_API_NOT_ACCEPTABLE` when none fits.
 */
export function negotiate(accept: string | undefined, offered: readonly string[]): string {
  const ranges = parseAccept(accept ?? '*/*')
  let best: string | undefined
  let bestQuality = 0
  for (const offer of offered) {
    const quality = qualityOf(offer, ranges)
    if (quality > bestQuality) {
      best = offer
      bestQuality = quality
    }
  }
  if (best === undefined)
    throw new KonorError('KONOR_API_NOT_ACCEPTABLE', `this route returns only ${offered.join(' or ')}`, {
      details: { offered },
    })
  return best
}

function parseAccept(accept: string): Range[] {
  return accept.split(',').map(part => {
    const [name = '', ...parameters] = part.split(';').map(piece => piece.trim().toLowerCase())
    const quality = parameters.map(parameter => /^q=([01](?:\.\d{0,3})?)$/.exec(parameter)?.[1]).find(Boolean)
    return { type: ALIASES[name] ?? name, quality: quality === undefined ? 1 : Math.min(Number(quality), 1) }
  })
}

/** The quality of the most specific range that covers the offer. */
function qualityOf(offer: string, ranges: readonly Range[]): number {
  const wildcard = `${offer.slice(0, offer.indexOf('/'))}/*`
  for (const type of [offer, wildcard, '*/*']) {
    const range = ranges.find(candidate => candidate.type === type)
    if (range !== undefined) return range.quality
  }
  return 0
}

/**
 * Answers configuration as the caller accepts it: JSON, YAML, or (where there is one value) raw: text as it stands,
 * anything else as JSON, without a line break at the end. Or 304, when the caller has this version of it: not for what
 * is `revealed`, since they may have it sealed.
 */
export function sendConfiguration(
  request: FastifyRequest,
  reply: FastifyReply,
  view: object & { readonly version?: number },
  raw?: CborValue,
  revealed = false,
): FastifyReply {
  const offered = raw === undefined ? [JSON_TYPE, YAML_TYPE] : [JSON_TYPE, YAML_TYPE, RAW_TYPE]
  const type = negotiate(request.headers.accept, offered)
  reply.header('Vary', 'Accept')
  if (view.version !== undefined && !revealed) {
    const tag = entityTag(view.version, type)
    reply.header('ETag', tag)
    if (readerHas(request.headers, tag)) return reply.status(304).send()
  }
  if (type === YAML_TYPE) return reply.type(YAML_TYPE).send(yamlText(view))
  if (type === RAW_TYPE)
    return reply.type(`${RAW_TYPE}; charset=utf-8`).send(typeof raw === 'string' ? raw : JSON.stringify(raw))
  return reply.send(view)
}

/**
 * The ETag of a key or path: its version, as a strong tag. YAML and plain text have other bytes than the JSON of the
 * same version, so caches get another tag for them.
 */
export function entityTag(version: number, type = JSON_TYPE): string {
  if (type === JSON_TYPE) return `"${version}"`
  return type === YAML_TYPE ? `"${version}-yaml"` : `"${version}-text"`
}

/**
 * The version that a write demands: `If-Match: "7"` demands 7, `If-None-Match: *` demands 0 (must not exist yet),
 * neither demands nothing. Lists, weak tags and `If-Match: *` are refused, because a compare-and-set has one version.
 */
export function demandedVersion(headers: IncomingHttpHeaders): number | undefined {
  const match = headers['if-match']
  const noneMatch = headers['if-none-match']
  if (noneMatch !== undefined) {
    if (noneMatch.trim() !== '*' || match !== undefined)
      throw invalid('If-None-Match', 'only `*` (the key must not exist yet), without If-Match')
    return 0
  }
  if (match === undefined) return undefined
  const version = /^"(\d{1,15})(?:-yaml|-text)?"$/.exec(match.trim())?.[1]
  if (version === undefined) throw invalid('If-Match', 'one strong ETag with a version, such as "7"')
  return Number(version)
}

/** Whether a GET may be answered 304, because the reader already has what this tag names. */
function readerHas(headers: IncomingHttpHeaders, wanted: string): boolean {
  const tags = headers['if-none-match']?.split(',').map(tag => tag.trim().replace(/^W\//, ''))
  return tags !== undefined && (tags.includes('*') || tags.includes(wanted))
}

function invalid(header: string, expected: string): KonorError {
  return new KonorError('KONOR_API_INVALID_REQUEST', `header ${header}: expected ${expected}`, {
    errors: [{ message: `header ${header}: expected ${expected}` }],
  })
}
