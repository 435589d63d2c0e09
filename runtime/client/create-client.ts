import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Page } from '../core/contract/views.ts'
import type { Clock } from '../lib/ports/clock.ts'
import type { Random } from '../lib/ports/random.ts'
import { type Event, type Operations, type Reset, ROUTES } from './api.generated.ts'
import { ClientError, toClientError } from './client-error.ts'
import type { Client, ClientOptions, EventOptions, EventOrGap, Gap, StreamMessage } from './client.ts'
import { chunksOf, readEventStream } from './event-stream.ts'
import { unexpected, unreachable } from './failures.ts'
import { followEvents, positionAt } from './follow-events.ts'
import { pagesOf } from './pages.ts'
import {
  createRequester,
  type Requester,
  type RequestSpec,
  jsonOf,
  newIdempotencyKey,
  type Query,
} from './requester.ts'
import { UNREACHABLE_MS_MAX, whenRetryable } from './retry-rules.ts'
import type { CallOptions, Route, VersionedWriteOptions } from './route.ts'
import { waitForJob } from './wait-for-job.ts'
import { SOURCES_MEDIA_TYPE } from '../core/contract/rest-terms.ts'

const TIMEOUT_MS_DEFAULT = 30_000
const RETRIES_DEFAULT = 10

/** Path and query parameters by name, and `body`. */
type Parameters = Readonly<Record<string, unknown>>

/** Like `createClient`, with an injected clock and random source. */
export function createClientOn(clock: Clock, random: Random, options: ClientOptions): Client {
  const { token, apiKey, timeoutMs = TIMEOUT_MS_DEFAULT, retries = RETRIES_DEFAULT } = options
  if (!(timeoutMs > 0)) throw invalid('timeoutMs must be greater than 0')
  if (!(retries >= 0)) throw invalid('retries must be 0 or more')
  const requester = createRequester({
    url: addressesOf(options.url),
    apiKey,
    bearer: token === undefined ? undefined : async () => token(),
    timeoutMs,
    retries: whenRetryable(retries),
    clock,
    random,
    trace: options.log ?? (() => {}),
    onStale: options.onStale,
  })
  const methods = Object.entries<Route>(ROUTES)
    .filter(([, route]) => route.answers !== 'stream')
    .map(([name, route]) => [
      name,
      (parameters?: Parameters, call?: CallOptions) => callRoute(requester, route, parameters, call),
    ])
  const api = Object.fromEntries(methods) as Operations
  return {
    ...api,
    apply: (
      body,
      {
        plan,
        onFailure,
        supersede,
        urgent,
        ignoreRequests,
        keepEdits,
        skipRejected,
        allowJump,
        force,
        ...write
      } = {},
    ) =>
      api.postApply(
        {
          body,
          plan,
          onFailure,
          supersede,
          urgent,
          ignoreRequests,
          keepEdits,
          skipRejected,
          allowJump,
          force,
        },
        write,
      ),
    waitForJob: (job, wait) => waitForJob(api, clock, typeof job === 'string' ? job : job.id, wait),
    list: (name, ...[parameters, call]) =>
      itemsOf(requester, ROUTES[name], { ...parameters } as Parameters, call),
    events: following => eventsOf(requester, following ?? {}),
    async position(call) {
      await api.getFreeze({}, call)
      const index = requester.index()
      if (index === undefined) throw new ClientError(unexpected('the response has no Konor-Index header'))
      return positionAt(index)
    },
    stream: (name, ...[parameters, call]) =>
      messagesOf(requester, ROUTES[name], { ...parameters } as Parameters, call ?? {}),
  }
}

/** Errors do not quote the address, because it may contain a key. */
function addressesOf(given: ClientOptions['url']): string {
  const all = [given].flat().join(',')
  for (const [at, text] of all.split(',').entries()) {
    const url = URL.canParse(text) ? new URL(text) : undefined
    if (url === undefined || !/^https?:$/.test(url.protocol))
      throw invalid(`address ${at + 1} of url must start with http:// or https://`)
    if (url.username + url.password + url.search + url.hash !== '')
      throw invalid(`address ${at + 1} of url must not have a user, password, query or fragment`)
  }
  return all
}

function invalid(message: string): ClientError {
  return new ClientError(new KonorError('KONOR_CLI_CONFIG_INVALID', message))
}

async function* itemsOf<Item>(
  requester: Requester,
  route: Route,
  parameters: Parameters,
  options: CallOptions | undefined,
): AsyncGenerator<Item> {
  const read = (cursor: unknown = parameters['cursor']) =>
    callRoute(requester, route, { ...parameters, cursor }, options) as Promise<Page<Item>>
  for await (const page of pagesOf(read)) yield* page
}

async function* eventsOf(requester: Requester, options: EventOptions): AsyncGenerator<EventOrGap> {
  const { awayMsMax = UNREACHABLE_MS_MAX, onConnection } = options
  const events = followEvents(requester, {
    ...options,
    awayMsMax,
    onConnected: () => onConnection?.('connected'),
    onLost: () => onConnection?.('lost'),
  })
  try {
    for await (const { event, data, after } of events)
      yield event === 'reset'
        ? gapOf(JSON.parse(data) as Reset, after)
        : { kind: 'event', ...(JSON.parse(data) as Event) }
  } catch (thrown) {
    throw toClientError(thrown)
  }
}

function gapOf(reset: Reset, after = reset.id): Gap {
  const [timeline, seq = 0] = after.split(/[-.]/).map(Number)
  const [timelineNow, seqNow = 0] = reset.id.split(/[-.]/).map(Number)
  return {
    kind: 'gap',
    reason: timeline === timelineNow && seq <= seqNow ? 'compacted' : 'other-history',
    ...reset,
  }
}

async function* messagesOf(
  requester: Requester,
  route: Route,
  parameters: Parameters,
  options: CallOptions,
): AsyncGenerator<StreamMessage> {
  const { signal } = options
  try {
    const response = await requester.open(requestOf(requester, route, parameters, options))
    // Not every stream has a heartbeat, so there is no idle timeout.
    for await (const message of readEventStream(chunksOf(response, requester.clock, Infinity, signal)))
      yield { ...message, data: JSON.parse(message.data) }
  } catch (thrown) {
    signal?.throwIfAborted()
    // `fetch` reports a broken body as a `TypeError`.
    throw toClientError(thrown instanceof TypeError ? unreachable(requester.centrals.names, thrown) : thrown)
  }
  signal?.throwIfAborted()
}

/** Calls one operation. Throws `ClientError`. */
async function callRoute(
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
      { ...request, idempotencyKey, onOutcomeUnknown: () => void (mayHaveHappened = isWrite) },
      route.answers === 'text' ? response => response.text() : jsonOf,
    )
  } catch (thrown) {
    throw toClientError(thrown, { idempotencyKey, mayHaveHappened })
  }
}

function requestOf(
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
