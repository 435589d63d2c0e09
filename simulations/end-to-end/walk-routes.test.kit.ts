import type { ExecutionContext } from 'ava'

/** Stands in the names of what a team has, which a reader can guess. */
export const NAMED = 'zebra'
/** Stands in what those things hold. */
export const HELD = 'okapi'

export interface Walk {
  readonly url: string
  /** What is put in the place of each parameter of a path: paths, names, addresses, ids of jobs. */
  readonly guesses: readonly string[]
  /** A sequence at which all that is hidden was there. */
  readonly seq: number
  /** Text of the newest event, which every reader gets. */
  readonly lastEvent: string
}

interface Operation {
  readonly parameters?: readonly { readonly name: string }[]
}

/**
 * Asks every GET route of the OpenAPI document, and answers the routes that told a marker or a guess. What a refusal
 * repeats of the question does not count.
 */
export async function routesThatTell(
  t: ExecutionContext,
  walk: Walk,
  key: string,
): Promise<readonly string[]> {
  const headers = { 'x-api-key': key }
  const document = await fetch(`${walk.url}/api/v1/openapi.json`, { headers })
  const { paths } = (await document.json()) as { paths: Record<string, { get?: Operation }> }
  const telling = new Set<string>()
  // A refused pull is audited. It comes last, or the caller would find its own guesses in the audit log.
  const rank = ([route]: readonly [string, unknown]): number => Number(route.includes('engine-states'))
  for (const [route, { get }] of Object.entries(paths).sort((one, other) => rank(one) - rank(other)))
    for (const { address, guess } of get === undefined ? [] : questionsOf(route, get, walk)) {
      const response = await fetch(`${walk.url}${address}`, { headers, redirect: 'manual' })
      t.not(response.status, 429, address)
      const text = await textOf(response, walk.lastEvent)
      const told = response.ok || guess === '' ? text : withoutEcho(text, guess)
      if ([NAMED, HELD, ...walk.guesses].some(one => told.includes(one))) telling.add(route)
    }
  return [...telling]
}

function questionsOf(route: string, { parameters = [] }: Operation, { guesses, seq }: Walk) {
  const has = (name: string): boolean => parameters.some(one => one.name === name)
  const queries = [
    has('since') ? '?since=1h' : '',
    ...(has('at') ? [`?at=${seq}`] : []),
    ...(has('search') ? [`?search=${NAMED}`] : []),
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

async function textOf(response: Response, lastEvent: string): Promise<string> {
  if (response.headers.get('content-type')?.includes('event-stream') !== true) return response.text()
  let text = ''
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk as Uint8Array).toString()
    if (text.includes(lastEvent)) break
  }
  return text
}
