/** What a call needs to know of an operation; `api.generated.ts` has one for each. */
export interface Route {
  readonly method: string
  /** With `{name}` for each of its parameters. */
  readonly path: string
  /** Its body is manifests: documents, YAML text or named files. */
  readonly takesManifests?: true
  /** It can be held until a central has come as far as an earlier answer. */
  readonly takesIndex?: true
  /** No idempotency key makes two of these writes one. */
  readonly happensAgain?: true
  /** It answers only text, or only server-sent events; otherwise JSON or nothing. */
  readonly answers?: 'text' | 'stream'
  /** Statuses beside 2xx whose JSON is an answer. */
  readonly alsoAnswers?: readonly number[]
}

/** Of every call. */
export interface CallOptions {
  /** Ends the call, which then throws the reason of the signal. A write may have been done all the same. */
  readonly signal?: AbortSignal | undefined
  /** For the call with all its attempts; otherwise that of the client. */
  readonly timeoutMs?: number | undefined
  /** More headers, such as `traceparent`. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

export interface WriteOptions extends CallOptions {
  /** Give your own to have a write done once even when your program starts again. Central remembers it for 24 hours. */
  readonly idempotencyKey?: string | undefined
  /** Why, in one line: for the job, the audit and the log. */
  readonly message?: string | undefined
}

export interface VersionedWriteOptions extends WriteOptions {
  /** Compare-and-set: the `version` that it must still have, or 0 when it must not exist yet. */
  readonly ifVersion?: number | undefined
}
