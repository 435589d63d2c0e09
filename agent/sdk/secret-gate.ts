import type { KonorError } from '../../actors/domain/errors/konor-error.ts'
import { type ClientCore, truncateReason, type ProcessOutcome } from './client-core.ts'
import type { ResolvedSecrets } from './resolved-secrets.ts'
import { withStaleSince, type Snapshot } from './snapshot.ts'

export interface SecretGateOptions {
  readonly core: ClientCore
  /** Whether `connect` has not returned yet. */
  readonly isAwaited: () => boolean
  /** Called when a snapshot arrives, when it has to wait for the store, and when it cannot be resolved. */
  readonly onResolving?: ((state: 'started' | 'waiting' | KonorError) => void) | undefined
}

/** The gate's connection to the agent. */
interface Feed {
  readonly mayWithdraw: boolean
  acknowledge(outcome: ProcessOutcome): void
  sendStatus(): void
}

interface Status {
  readonly state: string
  readonly said?: string
}

type Phase = ProcessOutcome['phase']

/**
 * Holds each snapshot back until its references are resolved, so that the process keeps its values until then. A newer
 * snapshot, such as a rollback, cancels the one that is waiting.
 */
export class SecretGate {
  readonly #secrets: ResolvedSecrets
  readonly #options: SecretGateOptions
  readonly #feed: Feed
  readonly #pending = new Map<Phase, AbortController>()
  /** The staleness that the agent last reported, which may change during a wait. */
  #staleSinceMs: number | undefined
  /** Why a revision is waiting for its secrets. */
  #waiting: string | undefined

  constructor(secrets: ResolvedSecrets, options: SecretGateOptions, feed: Feed) {
    this.#secrets = secrets
    this.#feed = feed
    this.#options = options
    secrets.onNotice = () => feed.sendStatus()
  }

  /** Calls `deliver` with the resolved snapshot, unless it is rejected or superseded. */
  async pass(phase: Phase, snapshot: Snapshot, deliver: (resolved: Snapshot) => void): Promise<void> {
    const { core, onResolving } = this.#options
    const { activation, digest } = snapshot
    // A candidate gives the process no values, so it must not suspend the timeout of `connect`.
    if (phase === 'applied') onResolving?.('started')
    if (this.#secrets.notice !== undefined) this.#feed.sendStatus()
    this.#cancel('prepare')
    this.#cancel(phase)
    if (phase === 'applied') this.#staleSinceMs = snapshot.staleSinceMs
    if (activation === 0) return deliver(snapshot)
    // After a reconnect, the process already has these values.
    if (activation === core.snapshot.activation && digest === core.snapshot.digest)
      return deliver({ ...snapshot, values: core.snapshot.values })
    const pending = new AbortController()
    this.#pending.set(phase, pending)
    const result = await this.#secrets
      .resolve(snapshot, pending.signal, why => this.#setWaiting(why), phase === 'prepare')
      .catch((thrown: unknown) => thrown as KonorError)
    if (pending.signal.aborted) return
    this.#cancel(phase)
    if (result instanceof Error) return this.#reject(snapshot, phase, result)
    if (phase === 'prepare') return deliver(result)
    this.#secrets.recordServed(digest)
    deliver(withStaleSince(result, this.#staleSinceMs))
  }

  setStaleSince(sinceMs: number | undefined): void {
    this.#staleSinceMs = sinceMs
  }

  /** Records an outcome, and returns it without secrets. */
  outgoing(sent: ProcessOutcome): ProcessOutcome {
    const { snapshot } = this.#options.core
    if (sent.phase === 'applied' && sent.activation === snapshot.activation)
      this.#secrets.recordOutcome(snapshot.digest, sent.outcome === 'ok')
    return sent.reason === undefined
      ? sent
      : { ...sent, reason: truncateReason(this.#secrets.mask(sent.reason)) }
  }

  /** Returns the status without secrets. The reason for a wait replaces any message except that of a failure. */
  statusOf({ state, said: own }: Status): Status {
    const text = state === 'failed' ? own : (this.#waiting ?? own ?? this.#secrets.notice)
    return text === undefined ? { state } : { state, said: truncateReason(this.#secrets.mask(text)) }
  }

  /** Cancels every wait. The agent sends its state again on the next connection. */
  cancel(): void {
    this.#cancel('prepare')
    this.#cancel('applied')
  }

  #cancel(phase: Phase): void {
    this.#pending.get(phase)?.abort()
    if (this.#pending.delete(phase) && this.#pending.size === 0 && this.#waiting !== undefined)
      this.#setWaiting(undefined)
  }

  #setWaiting(why: string | undefined): void {
    this.#waiting = why
    this.#feed.sendStatus()
    if (why !== undefined) this.#options.onResolving?.('waiting')
  }

  /** A process that fails at its start, outside a rollout, withdraws instead of rejecting the revision. */
  #reject({ activation, revision }: Snapshot, phase: Phase, error: KonorError): void {
    const isStart = this.#options.isAwaited() && !this.#secrets.hasServed
    if (!isStart || !this.#feed.mayWithdraw)
      this.#feed.acknowledge({ activation, phase, outcome: 'rejected', reason: error.message })
    if (!isStart) this.#secrets.print(`rejected revision ${revision}: ${error.message}`)
    this.#options.onResolving?.(error)
  }
}
