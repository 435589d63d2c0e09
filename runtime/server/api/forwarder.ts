import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { Control } from '../../core/contract/control.ts'
import { undecided } from '../../core/contract/problem.ts'
import { INDEX_WAIT_MS_MAX } from '../../core/contract/rest-terms.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import type { Centrals } from './api-context.ts'

/** How long a request waits for a leader. Longer than a failover. */
const FORWARD_MS_MAX = 20_000
const PAUSE_MS = 250

export interface ForwarderOptions {
  readonly centrals: Pick<Centrals, 'leads' | 'leaderUrl' | 'refusal'>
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
}

export interface LeaderResponse {
  /** The leader's position after a successful request. */
  readonly index: string | undefined
  /** The response is `KONOR_ENGINE_NO_LEADER`. */
  readonly isNoLeader: boolean
}

/** Why a request was never sent. */
export interface Unsent {
  readonly leaderUrl: string
  readonly code: string
  readonly reason: string
}

/** Sends one attempt. `unanswered` means that the leader may have received it. Never rejects. */
export type SendToLeader<Response> = (
  url: string,
  signal: AbortSignal,
) => Promise<Response | 'unanswered' | Unsent>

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
    if (!request.isUnmet && (centrals.leads() || !request.isForLeader)) return true
    // A leader gets here if it took the role while it was authenticating a new user.
    if (centrals.leads() || request.isForwarded) throw noLeader()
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
    const untilMs = clock.monotonicMs() + FORWARD_MS_MAX
    for (let isSent = false; ;) {
      const url = centrals.leaderUrl()
      const isFutile = (): boolean =>
        this.#refusal(request) !== undefined || (centrals.leaderUrl() ?? url) !== url
      const answer =
        url === undefined ? undefined : await abortWhenFutile(clock, isFutile, signal => send(url, signal))
      let why = noLeader()
      if (typeof answer === 'object' && 'reason' in answer) why = this.#unsent(answer)
      // A deposed leader cannot know whether its last records were written.
      else if (answer === 'unanswered' || answer?.isNoLeader === true) isSent ||= request.isWrite
      else if (answer !== undefined) {
        this.#lastLogged = ''
        if (answer.index !== undefined)
          await control.waitForIndex(answer.index, INDEX_WAIT_MS_MAX).catch(() => {})
        return answer
      }
      const lost = this.#refusal(request)
      if (lost !== undefined) throw isSent ? undecided() : lost
      if (clock.monotonicMs() >= untilMs) throw isSent ? undecided('the leader did not respond') : why
      await new Promise<void>(resolve => void clock.startTimer(PAUSE_MS, resolve))
    }
  }

  #refusal({ needsJournal }: RequestTraits): KonorError | undefined {
    return needsJournal ? this.#options.centrals.refusal() : undefined
  }

  /** Logs each reason once, however many requests it affects. Returns the error to send if the failure persists. */
  #unsent({ leaderUrl, code, reason }: Unsent): KonorError {
    const why = `this central cannot reach the leader at ${leaderUrl}: ${reason} (${code})`
    const problem = `${leaderUrl} ${code}`
    if (problem !== this.#lastLogged) this.#options.logger.warn({ leaderUrl, code }, why)
    this.#lastLogged = problem
    return new KonorError('KONOR_ENGINE_NO_LEADER', why, {
      help: 'Nothing was written. Check the network, DNS and TLS certificates between the centrals.',
    })
  }
}

/** Aborts a request when the leader changes or no central can write, because a stalled central never responds. */
async function abortWhenFutile<T>(
  clock: Clock,
  isFutile: () => boolean,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController()
  const poll = (): void => {
    if (isFutile()) controller.abort()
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
