import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import { SOURCES_MEDIA_TYPE } from '../core/contract/rest-terms.ts'
import { toClientError } from './client-error.ts'
import { type RequestSpec, jsonOf, newIdempotencyKey, type Query, type Requester } from './requester.ts'
import type { Route, VersionedWriteOptions } from './route.ts'

/** Path and query parameters by name, and `body`. */
export type Parameters = Readonly<Record<string, unknown>>

/** Calls one operation. Throws `ClientError`. */
export async function callRoute(
  requester: Requester,
  route: Route,
  parameters: Parameters = {},
  options: VersionedWriteOptions = {},
): Promise<unknown> {
  const isWrite = route.method !== 'GET'
  const isKeyed = isWrite && route.happensAgain !== true
  const idempotencyKey = isKeyed ? (options.idempotencyKey ?? newIdempotencyKey(requester.random)) : undefined
  let mayHaveHappened = false
  try {
    const request = requestOf(requester, route, parameters, options)
    return await requester.request(
      { ...request, idempotencyKey, onDoubt: () => void (mayHaveHappened = isWrite) },
      route.answers === 'text' ? response => response.text() : jsonOf,
    )
  } catch (thrown) {
    throw toClientError(thrown, { idempotencyKey, mayHaveHappened })
  }
}

export function requestOf(
  requester: Requester,
  route: Route,
  { body, ...named }: Parameters,
  { signal, timeoutMs, message, ifVersion, headers }: VersionedWriteOptions,
): RequestSpec {
  const query = { ...named }
  const path = route.path.replaceAll(/\{(\w+)\}/g, (_, name: string) => {
    delete query[name]
    return segmentOf(name, named[name])
  })
  const readsOwnWrites = route.takesIndex === true && query['index'] === undefined
  return {
    method: route.method,
    path,
    query: query as Query,
    index: readsOwnWrites ? requester.index() : undefined,
    body: bodyOf(route, body),
    headers: {
      ...(route.answers === 'text' ? { accept: '*/*' } : {}),
      ...conditionOf(ifVersion),
      ...headers,
    },
    happensAgain: route.happensAgain === true,
    alsoAnswers: route.alsoAnswers,
    message,
    signal,
    timeoutMs,
  }
}

/** An empty segment would select another route. Deleting the key `''` would delete its ConfigSet. */
function segmentOf(name: string, value: unknown): string {
  const text = typeof value === 'string' || typeof value === 'number' ? String(value) : ''
  if (text !== '' && text.isWellFormed()) return encodeURIComponent(text)
  throw new KonorError('KONOR_API_INVALID_REQUEST', `${name} cannot be ${JSON.stringify(value)} in a URL`)
}

function conditionOf(version: number | undefined): Readonly<Record<string, string>> {
  if (version === undefined) return {}
  return version === 0 ? { 'if-none-match': '*' } : { 'if-match': `"${version}"` }
}

function bodyOf({ takesManifests }: Route, body: unknown): RequestSpec['body'] {
  if (body === undefined) return undefined
  if (takesManifests === true && typeof body === 'string') return { type: 'application/yaml', text: body }
  const isFiles = takesManifests === true && Object.hasOwn(Object(body) as object, 'sources')
  return {
    type: isFiles ? SOURCES_MEDIA_TYPE : 'application/json',
    text: JSON.stringify(body, refuseNonFinite),
  }
}

/** JSON would encode a non-finite number as `null`, which would then be rolled out. */
function refuseNonFinite(key: string, value: unknown): unknown {
  if (typeof value !== 'number' || Number.isFinite(value)) return value
  throw new KonorError(
    'KONOR_API_INVALID_REQUEST',
    `${JSON.stringify(key)} is ${value}, which JSON cannot represent`,
  )
}
