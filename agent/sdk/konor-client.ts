/// <reference lib="esnext.disposable" preserve="true" />
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { AppliedChange, Change, Snapshot } from './snapshot.ts'

type Widen<T> = T extends string ? string : T extends number ? number : T extends boolean ? boolean : T

/** The type that a default value implies: `number` for 100, `string` for 'x', and any value for null or undefined. */
export type Widened<T> = [T] extends [null | undefined] ? CborValue | T : Widen<T>

/** Rejects a change, with a reason for the admin. */
export interface Rejection {
  readonly reject: string
}

export type Verdict = void | undefined | Rejection

/** Validates a candidate before the node activates it. Throwing or returning `{ reject }` rejects it. */
export type PrepareListener<Config = unknown> = (change: Change<Config>) => Verdict | Promise<Verdict>

/** Applies a change. The change is acknowledged when the listener returns or resolves, and rejected if it throws. */
export type ChangeListener<Config = unknown> = (change: AppliedChange<Config>) => unknown

/**
 * Called with true when the values become stale, and with false when they are fresh again. Its errors are reported as
 * process warnings.
 */
export type StaleListener = (stale: boolean) => unknown

/**
 * Returns the value of a secret reference, such as `vault://kv/db#password`. Throwing rejects the revision. `signal`
 * aborts after 10 s, or when the value is no longer needed.
 */
export type SecretResolver = (reference: string, signal: AbortSignal) => string | Promise<string>

/**
 * The type of `get`. It accepts any key and default, or with a `Config` type, only that type's keys and value types.
 */
export type Getter<Config> = unknown extends Config
  ? <T>(key: string, fallback: T) => Widened<T>
  : <Key extends keyof Config & string, Fallback extends Config[Key] | null | undefined>(
      key: Key,
      fallback: Fallback,
    ) => Fallback extends null | undefined ? Config[Key] | Fallback : Config[Key]

/**
 * A process's view of one group. With a type argument, as in `connect<Config>(…)`, keys and values are type-checked.
 */
export interface KonorClient<Config = unknown> extends AsyncDisposable {
  /**
   * Returns the value of a key. Returns the default if the key is missing, no values have arrived, or the value's JSON
   * type differs from the default's (reported once as a process warning). A default of null or undefined accepts any
   * type. Synchronous, and never throws.
   */
  readonly get: Getter<Config>
  /** The current state as one immutable object. Read related values from the same snapshot. */
  readonly snapshot: Snapshot<Config>
  /** Calls `listener` to validate each candidate before activation. Returns a function that unsubscribes. */
  onPrepare(listener: PrepareListener<Config>): () => void
  /**
   * Calls `listener` for each change, one at a time, after the snapshot is swapped. A listener that is added late, for
   * example after a slow startup, first receives one change with everything that it missed. Returns a function that
   * unsubscribes.
   */
  onChange(listener: ChangeListener<Config>): () => void
  /**
   * Calls `listener` when the values become stale (true) or fresh (false). A stale process keeps working with the last
   * good values. Returns a function that unsubscribes.
   */
  onStale(listener: StaleListener): () => void
  /**
   * Rejects the values that the process started with, with a reason for the admin. It does not stop the process, so
   * throw or exit afterwards.
   */
  refuse(reason: string): void
  /**
   * Reports a measurement, as in `report('errorRate', 0.002)`. The group's policy can check it before more nodes get a
   * change. Call it as often as you like: the client sends one mean per second. Never throws. Measurements are dropped
   * while the agent is unreachable, and a non-finite value is reported once as a process warning.
   */
  report(metric: string, value: number): void
  /**
   * Reports whether the process works, as in `reportHealth(false, 'no database')`. A process is healthy until it
   * reports otherwise. While it is unhealthy, no change counts as applied and no bake advances. Never throws. The
   * client sends only a changed result, and sends it again after a reconnect.
   */
  reportHealth(healthy: boolean, reason?: string): void
  /**
   * Counts one unit of work, such as a queue message, for a policy with `watchRequests`. HTTP requests are counted
   * automatically. Never throws.
   */
  countRequest(ok: boolean, options?: CountOptions): void
  /** Sends `bye` and closes the socket. The last snapshot stays readable. Safe to call more than once. */
  close(): Promise<void>
}

export interface CountOptions {
  /**
   * Counts the work only under this name, such as `mail`, and not among the process's requests. Central sees the name,
   * so it must contain no ID. It is cut after 200 characters.
   */
  readonly route?: string
  /** How long the work took, for `onSlow`. Ignored for a failure, with `route`, and if it is negative or not finite. */
  readonly durationMs?: number
}
