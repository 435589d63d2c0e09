import type { ClientRequest, IncomingMessage } from 'node:http'
import { traceIdOf } from '../../../actors/domain/trace-id.ts'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import { continueTrace, PAGE_ITEMS_MAX, rootState } from '../../core/contract/rest-terms.ts'
import type { Page } from '../../core/contract/views.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { CliIo } from '../cli-io.ts'
import { sleep } from '../sleep.ts'
import type { StreamedEvent } from '../../client/event-stream.ts'
import { followEvents, type FollowEventsOptions } from '../../client/follow-events.ts'
import { pagesOf } from '../../client/pages.ts'
import { createRequester, jsonOf, type Query, type RequesterOptions } from '../../client/requester.ts'
import { UNREACHABLE_MS_MAX, isRetryable, WHEN_BUSY } from '../../client/retry-rules.ts'
import { withPrintableText } from './free-text.ts'
import type { HttpResponse, Transport } from '../../client/transport.ts'

export interface ClientOptions extends Omit<RequesterOptions, 'clock' | 'headers' | 'retries'> {
  /** The span of the parent process, whose trace this client continues. */
  readonly traceparent?: string | undefined
  /** The change message for this client's writes. */
  readonly message?: string | undefined
  /** Responses are printed as text, so control characters and line breaks in their free text are replaced. */
  readonly isForText?: boolean
}

export interface Body {
  readonly type: string
  readonly text: string
}

export interface WriteOptions {
  readonly query?: Query
  readonly body?: Body
  readonly headers?: Readonly<Record<string, string>>
  /** Called when an attempt failed but central may have acted on it. */
  readonly onOutcomeUnknown?: () => void
}

/**
 * HTTP client for a cluster. Methods throw `RemoteError` for a problem response, and otherwise `KONOR_CLI_UNREACHABLE`
 * or `…_TIMED_OUT`.
 */
export interface Client {
  /** The central that currently receives requests. */
  readonly url: string
  /** Discovers the other centrals, so that a long command can fail over. Ignores errors. */
  discoverCentrals(): Promise<void>
  get<View>(path: string, query?: Query): Promise<View>
  /** Fetches all pages of a list. */
  list<Item>(path: string, query?: Query): Promise<Item[]>
  /** Sends a write. Its idempotency key makes a retry safe after a lost response. */
  write<View>(
    method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
    path: string,
    options?: WriteOptions,
  ): Promise<View>
  /** Sends a POST request, with `value` as its JSON body if there is one. */
  post<View>(path: string, value?: object): Promise<View>
  /** Opens a server-sent event stream. The signal closes it. */
  stream(
    path: string,
    query: Query,
    lastEventId: string | undefined,
    signal: AbortSignal,
  ): Promise<HttpResponse>
  /** Streams public events without gaps until the signal aborts. */
  events(following: FollowEventsOptions): AsyncIterable<StreamedEvent>
}

/** The same limit as in `fetch`. */
const CONNECT_TIMEOUT_MS = 10_000

/** Uses `node:http`, because loading `fetch` and compiling its parser would take half of a short command's time. */
const nodeTransport: Transport = async (url, { method, headers, body, signal }) => {
  const { request } = await (/^https:/i.test(url) ? import('node:https') : import('node:http'))
  // Node gives the body of a DELETE no length of its own.
  const length = body !== null && { 'content-length': Buffer.byteLength(body) }
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, headers: { 'user-agent': 'node', ...headers, ...length }, signal })
    limitConnect(sent)
    sent.on('error', cause => reject(new TypeError('the request failed', { cause })))
    sent.once('response', message => resolve(responseOf(message))).end(body ?? undefined)
  })
}

export function createClient(options: ClientOptions): Client {
  const given = traceIdOf(options.traceparent) === undefined ? undefined : options.traceparent
  const traceparent = given ?? continueTrace(undefined, options.random)
  const requester = createRequester({
    ...options,
    clock: nodeClock,
    retries: WHEN_BUSY,
    transport: nodeTransport,
    headers: { traceparent, ...(given === undefined ? { tracestate: rootState(traceparent) } : {}) },
  })
  const { request: ask, centrals } = requester
  const viewOf = async <View>(response: HttpResponse): Promise<View> => {
    const view = await jsonOf<View>(response)
    return options.isForText === true ? withPrintableText(view) : view
  }
  const get = <View>(path: string, query: Query = {}): Promise<View> =>
    ask({ path, query, index: requester.index() }, viewOf<View>)

  return {
    get url() {
      return centrals.url
    },
    discoverCentrals: () =>
      ask({ path: '/api/v1/centrals', skipsRetries: true }, jsonOf<Page<CentralView>>)
        .then(({ items }) => centrals.learn(items.map(({ url }) => url)))
        .catch(() => {}),
    get,
    async list<Item>(path: string, query: Query = {}) {
      const items: Item[] = []
      const pages = pagesOf(cursor => get<Page<Item>>(path, { ...query, limit: PAGE_ITEMS_MAX, cursor }))
      for await (const page of pages) items.push(...page)
      return items
    },
    write: <View>(method: string, path: string, write: WriteOptions = {}) =>
      ask({ ...write, method, path, message: options.message }, viewOf<View>),
    post: <View>(path: string, value?: object) =>
      ask({ method: 'POST', path, body: value && jsonBody(value), message: options.message }, viewOf<View>),
    stream: (path, query, lastEventId, signal) =>
      requester.open({
        path,
        query,
        headers: lastEventId === undefined ? {} : { 'last-event-id': lastEventId },
        signal,
        skipsRetries: true,
      }),
    events: following => followEvents(requester, following),
  }
}

export function jsonBody(value: unknown): Body {
  return { type: 'application/json', text: JSON.stringify(value) }
}

const RETRY_MS = 500

type Reads = Pick<Client, 'get' | 'list'>

/**
 * Wraps reads for a long-running command so that they survive a restart of central. A read prints one notice and
 * retries, limited by `UNREACHABLE_MS_MAX` and the overall `timeoutMs`. If central has never responded, the read fails
 * at once, unless `hasAnswered` is set.
 */
export function retryingClient(
  client: Reads,
  io: Pick<CliIo, 'note'>,
  timeoutMs = Infinity,
  hasAnswered = false,
): Reads {
  const endMs = nodeClock.monotonicMs() + timeoutMs
  let hasResponded = hasAnswered
  /** Shared by concurrent reads, so that only the first reports the outage. */
  let retryUntilMs: number | undefined
  const withRetry = async <Answer>(read: () => Promise<Answer>): Promise<Answer> => {
    for (;;) {
      try {
        const answer = await read()
        hasResponded = true
        retryUntilMs = undefined
        return answer
      } catch (error) {
        if (!hasResponded || !isRetryable(error)) throw error
        const nowMs = nodeClock.monotonicMs()
        if (retryUntilMs === undefined)
          io.note(`${(error as Error).message}; retrying until central responds …`)
        retryUntilMs ??= Math.min(nowMs + UNREACHABLE_MS_MAX, endMs)
        if (nowMs >= retryUntilMs) throw error
        await sleep(RETRY_MS)
      }
    }
  }
  return {
    get: <View>(...args: Parameters<Client['get']>) => withRetry(() => client.get<View>(...args)),
    list: <Item>(...args: Parameters<Client['list']>) => withRetry(() => client.list<Item>(...args)),
  }
}

function limitConnect(sent: ClientRequest): void {
  sent.once('socket', socket => {
    if (!socket.connecting) return
    const late = (): Error => Object.assign(new Error('cannot connect'), { code: 'UND_ERR_CONNECT_TIMEOUT' })
    const timer = setTimeout(() => sent.destroy(late()), CONNECT_TIMEOUT_MS).unref()
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => clearTimeout(timer))
  })
}

function responseOf(message: IncomingMessage): HttpResponse {
  const { statusCode: status = 0, headers } = message
  let stream: HttpResponse['body'] | undefined
  // No caller reads an empty body, and an unread response would keep the process alive.
  if (status === 204) message.resume()
  const text = async (): Promise<string> => {
    try {
      return Buffer.concat(await message.toArray()).toString()
    } catch (cause) {
      throw new TypeError('the response is incomplete', { cause })
    }
  }
  return {
    status,
    ok: status >= 200 && status < 300,
    headers: { get: name => headers[name.toLowerCase()]?.toString() ?? null },
    get body() {
      return (stream ??= streamOf(message))
    },
    text,
    json: async () => JSON.parse(await text()),
  }
}

function streamOf(message: IncomingMessage): ReadableStream {
  const chunks = message[Symbol.asyncIterator]()
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next().catch((cause: unknown) => {
        throw new TypeError('the response is incomplete', { cause })
      })
      if (done === true) controller.close()
      else controller.enqueue(value)
    },
    cancel: () => void message.destroy(),
  })
}
