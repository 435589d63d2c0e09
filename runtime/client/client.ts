import type { Event, Job, Lists, Operations, Reset, Streams } from './api.generated.ts'
import type { CallOptions, WriteOptions } from './route.ts'
import type { WaitOptions } from './wait-for-job.ts'

export interface ClientOptions {
  /**
   * The URL of one or more centrals. The client skips a silent or cut-off central, and contacts no unlisted one.
   */
  readonly url: string | readonly string[]
  readonly apiKey?: string | undefined
  /** Returns an identity provider token to use instead of a key. Called before each attempt. */
  readonly token?: (() => string | Promise<string>) | undefined
  /** Timeout of a call, including all its attempts. Defaults to 30 seconds. */
  readonly timeoutMs?: number | undefined
  /** Maximum retries after a `retryable` error. Defaults to 10. */
  readonly retries?: number | undefined
  /** Receives each attempt and its status, but never a header or body. */
  readonly log?: ((line: string) => void) | undefined
  /** Called when a read returns data that may be this many seconds old, because no listed central has a leader. */
  readonly onStale?: ((seconds: number) => void) | undefined
}

export interface EventOptions {
  /**
   * Where to start: the `id` of the last handled event or gap, a `position()`, or a duration such as `10m`. Defaults
   * to now.
   */
  readonly since?: string | undefined
  /** Returns only events that concern this group. */
  readonly group?: string | undefined
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined
  /**
   * How long all centrals may be unreachable before the iteration throws. Defaults to five minutes. May be `Infinity`.
   */
  readonly awayMsMax?: number | undefined
  /** Called when the connection is established or lost. The client reconnects automatically. */
  readonly onConnection?: ((state: 'connected' | 'lost') => void) | undefined
}

/**
 * Some events are unavailable. Reload any cached state. The gap includes the current groups and nodes, and events
 * continue after `id`.
 */
export interface Gap extends Reset {
  readonly kind: 'gap'
  /**
   * `compacted`: the events were deleted. `other-history`: a backup was restored, so the last events that you saw may
   * have been undone.
   */
  readonly reason: 'compacted' | 'other-history'
}

export type EventOrGap = (Event & { readonly kind: 'event' }) | Gap

/** One server-sent event. `data` is its parsed JSON. */
export interface StreamMessage {
  readonly id: string | undefined
  readonly event: string
  readonly data: unknown
}

/** Parameters are optional if none is required. */
type Arguments<Parameters> = {} extends Parameters
  ? [parameters?: Parameters, options?: CallOptions]
  : [parameters: Parameters, options?: CallOptions]

type ApplyParameters = Parameters<Operations['postApply']>[0]

/** A client for one cluster. It has a method for each OpenAPI operation, named by `operationId`, and these helpers. */
export interface Client extends Operations {
  /** Calls `postApply` without a dry run, so it always returns a job. */
  apply(
    manifests: ApplyParameters['body'],
    options?: WriteOptions &
      Pick<
        ApplyParameters,
        | 'plan'
        | 'onFailure'
        | 'supersede'
        | 'urgent'
        | 'ignoreRequests'
        | 'keepEdits'
        | 'skipRejected'
        | 'allowJump'
        | 'force'
      >,
  ): Promise<Job>
  /**
   * Returns the job after it succeeds, including the rollouts of its deployments' outputs. Throws
   * `KONOR_API_JOB_FAILED` if it fails or is cancelled, and `KONOR_CLI_TIMED_OUT` on timeout. Both errors have `job`.
   */
  waitForJob(job: string | Pick<Job, 'id'>, options?: WaitOptions): Promise<Job>
  /** Iterates over all items of a list and fetches pages on demand. `limit` is the page size. */
  list<Name extends keyof Lists>(
    name: Name,
    ...rest: Arguments<Lists[Name]['parameters']>
  ): AsyncIterable<Lists[Name]['item']>
  /** Iterates over events, each once and in order, across restarts and from any central. Connects on the first read. */
  events(options?: EventOptions): AsyncIterable<EventOrGap>
  /** Returns the current position for `since`. Call it before a write to receive all of the write's events. */
  position(options?: CallOptions): Promise<string>
  /**
   * Iterates over the messages of one connection, such as a job's log. It does not reconnect, so check for the final
   * message.
   */
  stream<Name extends keyof Streams>(
    name: Name,
    ...rest: Arguments<Streams[Name]>
  ): AsyncIterable<StreamMessage>
}
