import type { Event, Job, Lists, Operations, Reset, Streams } from './api.generated.ts'
import type { CallOptions, WriteOptions } from './route.ts'
import type { WaitOptions } from './wait-for-job.ts'

export interface ClientOptions {
  /** The address of a central, or those of several: one that does not answer is passed over. No other is asked. */
  readonly url: string | readonly string[]
  readonly apiKey?: string | undefined
  /** In place of a key: the token of an identity provider, asked for before each attempt. */
  readonly token?: (() => string | Promise<string>) | undefined
  /** For a call with all its attempts: 30 seconds unless said. */
  readonly timeoutMs?: number | undefined
  /** How often a call is tried again after an error that is `retryable`: 10 times unless said. */
  readonly retries?: number | undefined
  /** Told of each attempt and its status, never of a header or a body. */
  readonly log?: ((line: string) => void) | undefined
}

export interface EventOptions {
  /** The `id` of the last event or gap that was handled, a `position()`, or how long ago, as `10m`. Otherwise now. */
  readonly since?: string | undefined
  /** Only events that concern this group. */
  readonly group?: string | undefined
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal | undefined
  /** How long no central may answer before that is thrown: five minutes unless said, or `Infinity`. */
  readonly awayMsMax?: number | undefined
  /** Told when the connection is made, and when it is lost. Nothing has to be done about either. */
  readonly onConnection?: ((state: 'connected' | 'lost') => void) | undefined
}

/** Events that cannot be had. Read anew what you keep; groups and nodes come with it. The events go on after `id`. */
export interface Gap extends Reset {
  readonly kind: 'gap'
  /** `compacted`: they were removed. `other-history`: a backup was restored, and what you saw last may be undone. */
  readonly reason: 'compacted' | 'other-history'
}

export type EventOrGap = (Event & { readonly kind: 'event' }) | Gap

/** One server-sent event; `data` is its JSON. */
export interface StreamMessage {
  readonly id: string | undefined
  readonly event: string
  readonly data: unknown
}

/** Parameters may be left out where none is required. */
type Arguments<Parameters> = {} extends Parameters
  ? [parameters?: Parameters, options?: CallOptions]
  : [parameters: Parameters, options?: CallOptions]

type ApplyParameters = Parameters<Operations['postApply']>[0]

/** A cluster: a method for each operation of the OpenAPI document, by its `operationId`, and these. */
export interface Client extends Operations {
  /** `postApply` that is no dry run, and so always answers a job. */
  apply(
    manifests: ApplyParameters['body'],
    options?: WriteOptions & Pick<ApplyParameters, 'plan' | 'onFailure' | 'supersede'>,
  ): Promise<Job>
  /**
   * The job when it has succeeded, with the rollouts of its deployments' outputs. Throws `KONOR_API_JOB_FAILED` when it
   * failed or was cancelled, and `KONOR_CLI_TIMED_OUT` when its end is not known in time; both have `job`.
   */
  waitForJob(job: string | Pick<Job, 'id'>, options?: WaitOptions): Promise<Job>
  /** All items of a list. Pages are read as they are needed; `limit` is the size of one. */
  list<Name extends keyof Lists>(
    name: Name,
    ...rest: Arguments<Lists[Name]['parameters']>
  ): AsyncIterable<Lists[Name]['item']>
  /** Events, each once and in order, through restarts and from any of the centrals. It connects when first read. */
  events(options?: EventOptions): AsyncIterable<EventOrGap>
  /** Now, as `since` takes it: ask before a write, and none of its events is missed. */
  position(options?: CallOptions): Promise<string>
  /** The messages of one connection, as of a job's log. It is not made again: look for its last message. */
  stream<Name extends keyof Streams>(
    name: Name,
    ...rest: Arguments<Streams[Name]>
  ): AsyncIterable<StreamMessage>
}
