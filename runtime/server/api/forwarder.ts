import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import { outcomeUnknownError } from '../../core/contract/problem.ts'
import { INDEX_WAIT_MS_MAX, PREFER_WAIT_SECONDS_MAX } from '../../core/contract/rest-terms.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Centrals, UnsentReason } from './api-context.ts'

/** How long a request waits for a leader. Longer than a failover. */
const FORWARD_MS_MAX = 20_000
/** How long a write waits for a leader that responds to probes. It covers the longest `Prefer: wait`. */
const WRITE_MS_MAX = PREFER_WAIT_SECONDS_MAX * 1_000 + FORWARD_MS_MAX
const PAUSE_MS = 250
/** With these errors, the leader has lost its role or its journal, and the next leader knows the outcome. */
const RETRIED: ReadonlySet<string | undefined> = new Set(['KONOR_ENGINE_NO_LEADER', 'KONOR_ENGINE_UNDECIDED'])

export interface ForwarderOptions {
  readonly centrals: Pick<
    Centrals,
    'isLeader' | 'leaderUrl' | 'refusal' | 'whyLeaderUnreachable' | 'isAbandoned'
  >
  readonly control: Pick<Control, 'waitForIndex'>
  readonly clock: Clock
  readonly logger: Logger
}

/** The properties of a request that decide where it runs. */
export interface RequestTraits {
  readonly isWrite: boolean
  readonly isForLeader: boolean
  /** It fails fast while the journal is not writable. */
  readonly needsJournal: boolean
  /** Another central has already forwarded it. */
  readonly isForwarded: boolean
  /** It comes from a new user, whom only the leader can record. */
  readonly isUnmet: boolean
  /** A follower that cannot reach the leader serves it itself. */
  readonly bypassesLeader: boolean
}

export interface LeaderResponse {
  /** The leader's position after a successful request. */
  readonly index: string | undefined
  /** The error code, if the leader could not serve the request for now. */
  readonly unavailable: string | undefined
}

/** Sends one attempt. `unanswered` means that the leader may have received it. Never rejects. */
export type SendToLeader<Response> = (
  url: string,
  signal: AbortSignal,
) => Promise<Response | 'unanswered' | UnsentReason>

/**
 * Decides which requests a central forwards to the leader, and retries them. The transport is injected, so the
 * simulator runs the same code.
 */
export class Forwarder {
  readonly #options: ForwarderOptions
  #lastLogged = ''

  constructor(options: ForwarderOptions) {
    this.#options = options
  }

  /** Returns whether this central serves the request itself. Throws if it may neither serve nor forward it. */
  isLocal(request: RequestTraits): boolean {
    const { centrals } = this.#options
    const refusal = this.#refusal(request)
    if (refusal !== undefined) throw refusal
    if (!request.isUnmet && (centrals.isLeader() || !request.isForLeader)) return true
    if (!request.isUnmet && request.bypassesLeader && centrals.whyLeaderUnreachable() !== undefined)
      return true
    // A leader gets here if it took the role while it was authenticating a new user.
    if (centrals.isLeader() || request.isForwarded) throw noLeader()
    return false
  }

  /**
   * Resolves after this central has folded the write, which provides read-your-writes consistency. Waits while there
   * is no leader. `send` must be idempotent, because it is repeated if its response is lost.
   */
  async forward<Response extends LeaderResponse>(
    request: RequestTraits,
    send: SendToLeader<Response>,
  ): Promise<Response> {
    const { control, centrals, clock } = this.#options
    const beganMs = clock.monotonicMs()
    const hasElapsed = (ms: number): boolean => clock.monotonicMs() - beganMs >= ms
    let unsentUrl: string | undefined
    // A slow leader also misses probes. So a timeout counts only once this request has failed to connect, or is late.
    const whyFutile = (): UnsentReason | undefined => {
      const why = centrals.whyLeaderUnreachable()
      const mayBeSlow = why?.code === 'ETIMEDOUT' && why.leaderUrl !== unsentUrl
      return mayBeSlow && !hasElapsed(FORWARD_MS_MAX) ? undefined : why
    }
    for (let isSent = false; ;) {
      const url = centrals.leaderUrl()
      let listedAtMs = clock.monotonicMs()
      const shouldGiveUp = (): boolean => {
        if (centrals.leaderUrl() !== undefined) listedAtMs = clock.monotonicMs()
        return (
          (this.#refusal(request) ?? whyFutile()) !== undefined ||
          (centrals.leaderUrl() ?? url) !== url ||
          // A leader that no longer broadcasts may be paused, with no successor.
          clock.monotonicMs() - listedAtMs >= FORWARD_MS_MAX ||
          (request.needsJournal && hasElapsed(WRITE_MS_MAX))
        )
      }
      const answer =
        url === undefined
          ? undefined
          : (whyFutile() ?? (await abortOnGiveUp(clock, shouldGiveUp, signal => send(url, signal))))
      let why = noLeader()
      if (typeof answer === 'object' && 'reason' in answer) {
        why = this.#unsent(answer)
        unsentUrl = url
      } else if (answer === 'unanswered' || RETRIED.has(answer?.unavailable)) {
        // An older leader reports `KONOR_ENGINE_NO_LEADER` even if it has written the record.
        isSent ||= request.isWrite
      } else if (answer !== undefined) {
        // This refusal does not cover the earlier attempt.
        if (isSent && answer.unavailable !== undefined) throw outcomeUnknownError('the leader is unavailable')
        this.#lastLogged = ''
        if (answer.index !== undefined)
          await control.waitForIndex(answer.index, INDEX_WAIT_MS_MAX).catch(() => {})
        return answer
      }
      const lost = this.#refusal(request)
      if (lost !== undefined) throw isSent ? outcomeUnknownError() : lost
      if (hasElapsed(FORWARD_MS_MAX)) throw isSent ? outcomeUnknownError('the leader did not respond') : why
      await new Promise<void>(resolve => void clock.startTimer(PAUSE_MS, resolve))
    }
  }

  #refusal({ needsJournal }: RequestTraits): KonorError | undefined {
    const { centrals } = this.#options
    if (centrals.isAbandoned()) return new KonorError('KONOR_ENGINE_NO_LEADER', 'this central is stopping')
    return needsJournal ? centrals.refusal() : undefined
  }

  /** Logs each reason once, however many requests it affects. Returns the error to send if the failure persists. */
  #unsent(unsent: UnsentReason): KonorError {
    const { leaderUrl, code } = unsent
    const why = unsentText(unsent)
    const problem = `${leaderUrl} ${code}`
    if (problem !== this.#lastLogged) this.#options.logger.warn({ leaderUrl, code }, why)
    this.#lastLogged = problem
    return new KonorError('KONOR_ENGINE_NO_LEADER', why, {
      help: 'Nothing was written. Check the network, DNS and TLS certificates between the centrals.',
    })
  }
}

export function unsentText({ leaderUrl, code, reason }: UnsentReason): string {
  return `this central cannot reach the leader at ${leaderUrl}: ${reason} (${code})`
}

/** Aborts a request when waiting has become futile, because a stalled central never responds. */
async function abortOnGiveUp<T>(
  clock: Clock,
  shouldGiveUp: () => boolean,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController()
  const poll = (): void => {
    if (shouldGiveUp()) controller.abort()
    else cancel = clock.startTimer(PAUSE_MS, poll)
  }
  let cancel = clock.startTimer(PAUSE_MS, poll)
  try {
    return await ask(controller.signal)
  } finally {
    cancel()
  }
}

function noLeader(): KonorError {
  return new KonorError('KONOR_ENGINE_NO_LEADER', 'the cluster has no leader: try again')
}
