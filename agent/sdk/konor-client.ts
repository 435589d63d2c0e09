/// <reference lib="esnext.disposable" preserve="true" />
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Change, Snapshot } from './snapshot.ts'

type Widen<T> = T extends string ? string : T extends number ? number : T extends boolean ? boolean : T

/** The type that a default stands for: a number for 100, text for 'x', anything for null and undefined. */
export type Widened<T> = [T] extends [null | undefined] ? CborValue | T : Widen<T>

/** Turns a change down, with a reason that the admin reads. */
export interface Rejection {
  readonly reject: string
}

export type Verdict = void | undefined | Rejection

/** Looks at a candidate before the node may activate it. Throwing or `{ reject }` turns it down. */
export type PrepareListener<Config = unknown> = (change: Change<Config>) => Verdict | Promise<Verdict>

/** Puts a change into effect. When it ends (or resolves) the change is applied; when it throws, it is rejected. */
export type ChangeListener<Config = unknown> = (change: Change<Config>) => unknown

/**
 * Hears of a turn from fresh to stale (true) or back (false). What it throws, or rejects with, is reported as a process
 * warning.
 */
export type StaleListener = (stale: boolean) => unknown

/** How a value is read: any key with any default, or the keys of the program's own type with theirs. */
export type Getter<Config> = unknown extends Config
  ? <T>(key: string, fallback: T) => Widened<T>
  : <Key extends keyof Config & string, Fallback extends Config[Key] | null | undefined>(
      key: Key,
      fallback: Fallback,
    ) => Fallback extends null | undefined ? Config[Key] | Fallback : Config[Key]

/** A process's view of one group. With a type of its own, as in `connect<Config>(…)`, keys and values are checked. */
export interface KonorClient<Config = unknown> extends AsyncDisposable {
  /**
   * The value of a key, or the default: when the key is missing, when nothing ever arrived, and when the value is of
   * another JSON type than the default (reported once as a process warning). With a default of null or undefined any
   * type is given. Synchronous; never throws.
   */
  readonly get: Getter<Config>
  /** Everything at this moment, in one immutable piece. Values that belong together are read from one snapshot. */
  readonly snapshot: Snapshot<Config>
  /** Asks `listener` before each activation. Returns a function that ends it. */
  onPrepare(listener: PrepareListener<Config>): () => void
  /**
   * Tells `listener` of each change after the snapshot was swapped, one at a time. One that comes late, as after a long
   * start, first hears in one change what it missed. Returns a function that ends it.
   */
  onChange(listener: ChangeListener<Config>): () => void
  /**
   * Tells `listener` when the values grow stale (true) and when they are fresh again (false). A stale program works: it
   * has the last good values. Returns a function that ends it.
   */
  onStale(listener: StaleListener): () => void
  /**
   * Says that the program cannot run with the values that it met at its start, and why: the admin reads it. Ends
   * nothing: throw, or exit, behind it.
   */
  refuse(reason: string): void
  /**
   * Tells what the process measured, as in `report('errorRate', 0.002)`: the policy of a group can check it before more
   * nodes get a change. Call it as often as you like: each second's mean goes out. Never throws; what is measured while
   * the agent is away is lost, and what is no finite number is reported once as a process warning.
   */
  report(metric: string, value: number): void
  /** Says `bye` and lets go of the socket. The last snapshot stays readable. Calling it again is fine. */
  close(): Promise<void>
}
