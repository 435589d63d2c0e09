/** Metadata of an API operation. `api.generated.ts` has one for each. */
export interface Route {
  readonly method: string
  /** Contains `{name}` for each path parameter. */
  readonly path: string
  /** The body is manifests: documents, YAML text or named files. */
  readonly takesManifests?: true
  /** The operation accepts `?index=`, to wait until central reaches an earlier response's position. */
  readonly takesIndex?: true
  /** The write ignores idempotency keys. */
  readonly happensAgain?: true
  /** Set if the response is only text or only server-sent events. Otherwise it is JSON or empty. */
  readonly answers?: 'text' | 'stream'
  /** Statuses other than 2xx whose JSON body is a valid result. */
  readonly alsoAnswers?: readonly number[]
}

/** Options for every call. */
export interface CallOptions {
  /** Aborts the call, which then throws the signal's reason. A write may still have been applied. */
  readonly signal?: AbortSignal | undefined
  /** Timeout of the call, including all its attempts. Defaults to the client's timeout. */
  readonly timeoutMs?: number | undefined
  /** Additional headers, such as `traceparent`. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

export interface WriteOptions extends CallOptions {
  /**
   * Pass your own key to apply a write only once, even across restarts of your program. Central remembers it for 24
   * hours.
   */
  readonly idempotencyKey?: string | undefined
  /** A one-line reason, shown in the job, the audit log and the server log. */
  readonly message?: string | undefined
}

export interface VersionedWriteOptions extends WriteOptions {
  /** Compare-and-swap: the expected `version`, or 0 if the resource must not exist yet. */
  readonly ifVersion?: number | undefined
}
