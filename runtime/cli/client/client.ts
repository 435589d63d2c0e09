import { traceIdOf } from '../../../actors/vocabulary/trace-id.ts'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import { continueTrace, PAGE_ITEMS_MAX, rootState } from '../../core/contract/rest-terms.ts'
import type { Page } from '../../core/contract/views.ts'
import { nodeClock } from '../../lib/ports/node/node-clock.ts'
import type { CliIo } from '../cli-io.ts'
import { sleep } from '../sleep.ts'
import type { StreamedEvent } from '../../client/event-stream.ts'
import { followEvents, type Following } from '../../client/follow-events.ts'
import { pagesOf } from '../../client/pages.ts'
import { createRequester, jsonOf, type Query, type RequesterOptions } from '../../client/requester.ts'
import { AWAY_MS_MAX, isAway, WHEN_BUSY } from '../../client/retry-rules.ts'
import { withPrintableText } from './free-text.ts'

export interface ClientOptions extends Omit<RequesterOptions, 'clock' | 'headers' | 'retries'> {
  /** The span of the program that started this one, whose trace is continued. */
  readonly traceparent?: string | undefined
  /** Why its writes are made. */
  readonly message?: string | undefined
  /** Answers are printed as text, so control characters and line breaks in their free text are replaced. */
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
}

/** A cluster over HTTP. All throw `RemoteError` for a problem, `KONOR_CLI_UNREACHABLE` or `…_TIMED_OUT` otherwise. */
export interface Client {
  /** The central that is asked now. */
  readonly url: string
  /** Asks for the other centrals, since the one that a long command began with may go. What fails is no matter. */
  learnOthers(): Promise<void>
  get<View>(path: string, query?: Query): Promise<View>
  /** All items of a list, page by page. */
  list<Item>(path: string, query?: Query): Promise<Item[]>
  /** A write; its idempotency key lets it be repeated when the answer got lost. */
  write<View>(
    method: 'POST' | 'PUT' | 'PATCH' | 'DELETE',
    path: string,
    options?: WriteOptions,
  ): Promise<View>
  /** An open answer of server-sent events; ends with the signal. */
  stream(path: string, query: Query, lastEventId: string | undefined, signal: AbortSignal): Promise<Response>
  /** Public events without a gap, until the signal. */
  events(following: Following): AsyncIterable<StreamedEvent>
}

export function createClient(options: ClientOptions): Client {
  const given = traceIdOf(options.traceparent) === undefined ? undefined : options.traceparent
  const traceparent = given ?? continueTrace(undefined, options.random)
  const requester = createRequester({
    ...options,
    clock: nodeClock,
    retries: WHEN_BUSY,
    headers: { traceparent, ...(given === undefined ? { tracestate: rootState(traceparent) } : {}) },
  })
  const { ask, centrals } = requester
  const viewOf = async <View>(response: Response): Promise<View> => {
    const view = await jsonOf<View>(response)
    return options.isForText === true ? withPrintableText(view) : view
  }
  const get = <View>(path: string, query: Query = {}): Promise<View> =>
    ask({ path, query, index: requester.index() }, viewOf<View>)

  return {
    get url() {
      return centrals.url
    },
    learnOthers: () =>
      ask({ path: '/api/v1/centrals', isAskedOnce: true }, jsonOf<Page<CentralView>>)
        .then(({ items }) => centrals.learn(items.map(({ url }) => url)))
        .catch(() => {}),
    get,
    async list<Item>(path: string, query: Query = {}) {
      const items: Item[] = []
      const pages = pagesOf(cursor => get<Page<Item>>(path, { ...query, limit: PAGE_ITEMS_MAX, cursor }))
      for await (const page of pages) items.push(...page)
      return items
    },
    write: <View>(method: string, path: string, { query = {}, body, headers = {} }: WriteOptions = {}) =>
      ask({ method, path, query, body, headers, message: options.message }, viewOf<View>),
    stream: (path, query, lastEventId, signal) =>
      requester.open({
        path,
        query,
        headers: lastEventId === undefined ? {} : { 'last-event-id': lastEventId },
        signal,
        isAskedOnce: true,
      }),
    events: following => followEvents(requester, following),
  }
}

/** A JSON body. */
export function jsonBody(value: unknown): Body {
  return { type: 'application/json', text: JSON.stringify(value) }
}

const RETRY_MS = 500

type Reads = Pick<Client, 'get' | 'list'>

/**
 * Reads for a command that follows something for minutes. What it follows goes on while central restarts, so that a
 * read waits until one answers again, for at most `AWAY_MS_MAX` and the `timeoutMs` that the whole may take, and says
 * so once. A central that never answered is an error at once, unless it `hasAnswered` before.
 */
export function patientClient(
  client: Reads,
  io: Pick<CliIo, 'note'>,
  timeoutMs = Infinity,
  hasAnswered = false,
): Reads {
  const endMs = nodeClock.monotonicMs() + timeoutMs
  let isThere = hasAnswered
  /** Of reads side by side the first tells that nobody answers. */
  let awayUntilMs: number | undefined
  const patiently = async <Answer>(read: () => Promise<Answer>): Promise<Answer> => {
    for (;;) {
      try {
        const answer = await read()
        isThere = true
        awayUntilMs = undefined
        return answer
      } catch (error) {
        if (!isThere || !isAway(error)) throw error
        const nowMs = nodeClock.monotonicMs()
        if (awayUntilMs === undefined)
          io.note(`${(error as Error).message}; retrying until central responds …`)
        awayUntilMs ??= Math.min(nowMs + AWAY_MS_MAX, endMs)
        if (nowMs >= awayUntilMs) throw error
        await sleep(RETRY_MS)
      }
    }
  }
  return {
    get: <View>(...asked: Parameters<Client['get']>) => patiently(() => client.get<View>(...asked)),
    list: <Item>(...asked: Parameters<Client['list']>) => patiently(() => client.list<Item>(...asked)),
  }
}
