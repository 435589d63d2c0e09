import type { ExecutionContext } from 'ava'

/** Marker in the names of a team's resources, which a reader can guess. */
export const NAME_MARKER = 'zebra'
/** Marker in the contents of those resources. */
export const CONTENT_MARKER = 'okapi'

export interface Walk {
  readonly url: string
  /** Values to substitute for each path parameter: paths, names, addresses and job IDs. */
  readonly guesses: readonly string[]
  /** A sequence number at which all hidden resources existed. */
  readonly seq: number
  /** Text of the latest event, which every reader receives. */
  readonly lastEvent: string
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[]
}

/**
 * Calls every GET route in the OpenAPI document and returns the routes that leaked a marker or a guess. Ignores
 * request values that an error response echoes.
 */
export async function leakingRoutes(
  t: ExecutionContext,
  walk: Walk,
  key: string,
): Promise<readonly string[]> {
  const headers = { 'x-api-key': key }
  const document = await fetch(`${walk.url}/api/v1/openapi.json`, { headers })
  const { paths } = (await document.json()) as { paths: Record<string, { get?: Operation }> }
  const leaking = new Set<string>()
  // Central audits a denied state pull. Call that route last, or the caller would find its own guesses in the audit
  // log.
  const rank = ([route]: readonly [string, unknown]): number => Number(route.includes('engine-states'))
  for (const [route, { get }] of Object.entries(paths).sort((one, other) => rank(one) - rank(other)))
    for (const { address, guess } of get === undefined ? [] : requestsOf(route, get, walk)) {
      const response = await fetch(`${walk.url}${address}`, { headers, redirect: 'manual' })
      t.not(response.status, 429, address)
      const text = await readBody(response, walk.lastEvent)
      const body = response.ok || guess === '' ? text : withoutEcho(text, guess)
      if ([NAME_MARKER, CONTENT_MARKER, ...walk.guesses].some(one => body.includes(one))) leaking.add(route)
    }
  return [...leaking]
}

function requestsOf(route: string, { parameters = [] }: Operation, { guesses, seq }: Walk) {
  const has = (name: string): boolean => parameters.some(one => one.name === name)
  const queries = [
    has('since') ? '?since=1h' : '',
    ...(has('at') ? [`?at=${seq}`] : []),
    ...(has('search') ? [`?search=${NAME_MARKER}`] : []),
    ...(has('shared') ? ['?shared=true'] : []),
  ]
  if (route.endsWith('{seq}')) return [{ address: route.replace('{seq}', String(seq)), guess: '' }]
  return (route.includes('{') ? guesses : ['']).flatMap(guess => {
    const isWhole = /\{(path|namespace|address)\}/.test(route)
    const put = isWhole ? guess.replace(/^\//, '') : encodeURIComponent(guess)
    return queries.map(query => ({ address: route.replaceAll(/\{\w+\}/g, put) + query, guess }))
  })
}

function withoutEcho(text: string, guess: string): string {
  const bare = guess.replace(/^\//, '')
  return text.replaceAll(encodeURIComponent(bare), '').replaceAll(bare, '')
}

async function readBody(response: Response, lastEvent: string): Promise<string> {
  if (response.headers.get('content-type')?.includes('event-stream') !== true) return response.text()
  let text = ''
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk as Uint8Array).toString()
    if (text.includes(lastEvent)) break
  }
  return text
}
