import type { IncomingHttpHeaders } from 'node:http'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { yamlText } from '../../lib/text/yaml-text.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { invalidRequest } from './error-handler.ts'

export const JSON_TYPE = 'application/json'
export const YAML_TYPE = 'application/yaml'
export const RAW_TYPE = 'text/plain'

/** Alternative media types for the same representations. */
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
 * Selects a media type from `offered`, which is in order of preference, by RFC 9110 `Accept`. A wildcard selects the
 * first. Throws `KONOR_API_NOT_ACCEPTABLE` if none matches.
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

/** Returns the quality of the most specific range that matches the offered type. */
function qualityOf(offer: string, ranges: readonly Range[]): number {
  const wildcard = `${offer.slice(0, offer.indexOf('/'))}/*`
  for (const type of [offer, wildcard, '*/*']) {
    const range = ranges.find(candidate => candidate.type === type)
    if (range !== undefined) return range.quality
  }
  return 0
}

/**
 * Sends configuration as JSON, YAML or, for a single value, raw. Raw sends strings verbatim and other values as JSON,
 * without a trailing newline. Responds with 304 if the caller has this version, unless `revealed` is set, because the
 * cached copy may be sealed.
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
    if (matchesIfNoneMatch(request.headers, tag)) return reply.status(304).send()
  }
  if (type === YAML_TYPE) return reply.type(YAML_TYPE).send(yamlText(view))
  if (type === RAW_TYPE)
    return reply.type(`${RAW_TYPE}; charset=utf-8`).send(typeof raw === 'string' ? raw : JSON.stringify(raw))
  return reply.send(view)
}

/**
 * Returns the strong ETag of a key or path, based on its version. YAML and plain text have different bytes than JSON,
 * so they get different tags.
 */
export function entityTag(version: number, type = JSON_TYPE): string {
  if (type === JSON_TYPE) return `"${version}"`
  return type === YAML_TYPE ? `"${version}-yaml"` : `"${version}-text"`
}

/**
 * Returns the version that a write requires: 7 for `If-Match: "7"`, 0 (must not exist) for `If-None-Match: *`, and
 * undefined without either. Rejects lists, weak tags and `If-Match: *`, because a compare-and-swap needs exactly one
 * version.
 */
export function requiredVersion(headers: IncomingHttpHeaders): number | undefined {
  const match = headers['if-match']
  const noneMatch = headers['if-none-match']
  if (noneMatch !== undefined) {
    if (noneMatch.trim() !== '*' || match !== undefined)
      throw invalidRequest(
        'header If-None-Match: expected only `*` (the key must not exist yet), without If-Match',
      )
    return 0
  }
  if (match === undefined) return undefined
  const version = /^"(\d{1,15})(?:-yaml|-text)?"$/.exec(match.trim())?.[1]
  if (version === undefined)
    throw invalidRequest('header If-Match: expected one strong ETag with a version, such as "7"')
  return Number(version)
}

/** Whether `If-None-Match` matches the tag, which allows a 304. */
function matchesIfNoneMatch(headers: IncomingHttpHeaders, wanted: string): boolean {
  const tags = headers['if-none-match']?.split(',').map(tag => tag.trim().replace(/^W\//, ''))
  return tags !== undefined && (tags.includes('*') || tags.includes(wanted))
}
