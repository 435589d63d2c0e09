import { PAGE_ITEMS_MAX } from '../../control/rest-terms.ts'
import type { Page } from '../../control/views.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import { nodeClock } from '../../ports/node/node-clock.ts'
import type { CliIo } from '../cli-io.ts'
import { sleep } from '../sleep.ts'
import { createRequester, type Query, readJson, refusalIn, type RequesterOptions } from './requester.ts'
import { RemoteError } from './remote-error.ts'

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
  /** As `Requester.learnOthers`; what fails is no matter. */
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
}

export function createClient(options: RequesterOptions): Client {
  const requester = createRequester(options)
  const { base, ask } = requester
  const get = async <View>(path: string, query: Query = {}): Promise<View> =>
    readJson<View>(await ask(path, { ...query, index: requester.index() }, {}), base())

  return {
    get url() {
      return base()
    },
    learnOthers: () => requester.learnOthers().catch(() => {}),
    get,
    async list<Item>(path: string, query: Query = {}) {
      const items: Item[] = []
      let cursor: string | undefined
      do {
        const page = await get<Page<Item>>(path, { ...query, limit: PAGE_ITEMS_MAX, cursor })
        items.push(...page.items)
        cursor = page.next ?? undefined
      } while (cursor !== undefined)
      return items
    },
    async write<View>(method: string, path: string, { query = {}, body, headers }: WriteOptions = {}) {
      const idempotencyKey = Buffer.from(options.random.bytes(16)).toString('hex')
      const response = await ask(path, query, {
        method,
        headers: {
          'idempotency-key': idempotencyKey,
          ...(options.message ? { 'konor-message': encodeURIComponent(options.message) } : {}),
          ...(body === undefined ? {} : { 'content-type': body.type }),
          ...headers,
        },
        ...(body === undefined ? {} : { body: body.text }),
      })
      return response.status === 204 ? (undefined as View) : readJson<View>(response, base())
    },
    async stream(path, query, lastEventId, signal) {
      const headers = {
        accept: 'text/event-stream',
        ...(lastEventId === undefined ? {} : { 'last-event-id': lastEventId }),
      }
      const response = await requester.send(path, query, { headers, signal })
      if (!response.ok) throw await refusalIn(response, base())
      return response
    },
  }
}

/** A JSON body. */
export function jsonBody(value: unknown): Body {
  return { type: 'application/json', text: JSON.stringify(value) }
}

/** A central that restarts is back before; one that is lost for good is told then. */
const AWAY_MS_MAX = 5 * 60_000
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
          io.note(`${(error as Error).message}; waiting until central answers again …`)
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

/** Whether it may answer later: nobody is there, or nobody leads yet. */
function isAway(error: unknown): boolean {
  if (error instanceof RemoteError) return error.problem.retryable
  return isKonorError(error, 'KONOR_CLI_UNREACHABLE') || isKonorError(error, 'KONOR_CLI_TIMED_OUT')
}
