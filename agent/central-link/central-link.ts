import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import { BlobFetcher } from '../../runtime/network/links/blob-transfer.ts'
import { ReceivedDeltas } from '../../runtime/network/links/bundle-delta.ts'
import {
  type ReconnectingLink,
  createReconnectingLink,
} from '../../runtime/network/links/reconnecting-link.ts'
import type { Link, LinkHandler } from '../../runtime/network/links/link.ts'
import { LINK_VALUE_KEYS_MAX } from '../../actors/domain/message-bounds.ts'
import type { MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { Backoff } from '../../runtime/lib/io/backoff.ts'
import type { CancelTimer } from '../../runtime/lib/ports/clock.ts'
import { Admission } from './admission.ts'
import type { CentralLinkOptions } from './central-link-options.ts'
import { centralAddresses, explainLinkError, whyUnserved, withTokensPending } from './joining.ts'
import { memberIdOf } from '../../runtime/network/gossip/wire/member-identity.ts'
import { CentralSession } from './central-session.ts'
import { JournalPositionTracker } from './journal-position-tracker.ts'
import { OutageLog } from './outage-log.ts'
import type { UpdateKind } from '../groups/group-views.ts'
import { Reporter } from './reporter.ts'
import { ValueKeyRequests } from './value-key-requests.ts'
import type { FormerKeysLookup } from '../../runtime/network/links/former-keys.ts'

/** Reconnect backoff. A fleet reconnects within seconds, without a thundering herd. */
export const CENTRAL_BACKOFF: Backoff = { minMs: 200, maxMs: 5_000 }
export const DIAL_TIMEOUT_MS = 10_000
/** Central limits the failed redemptions of an address, and its alert ends after 15 minutes without one. */
export const TOKEN_RETRY_MS = 10 * 60_000
/** Report sequence numbers per agent start. `boot` counts the starts, so the sequence always increases. */
export const SEQS_PER_BOOT = 2 ** 32

/** `down`: no link. `joining`: central has not welcomed the node yet. */
export type CentralLinkStatus = 'down' | 'joining' | 'up'

/** The agent's side of the link to central. It reconnects forever, with one session per connection. */
export class CentralLink {
  readonly #options: CentralLinkOptions
  readonly #fetcher = new BlobFetcher()
  readonly #reporter: Reporter
  readonly #outages: OutageLog
  readonly #keyRequests: ValueKeyRequests
  readonly deltas = new ReceivedDeltas()
  readonly history: JournalPositionTracker
  readonly admission: Admission
  #reconnectingLink: ReconnectingLink | undefined
  #session: CentralSession | undefined
  readonly #run: string
  #sent = 0
  #status: CentralLinkStatus = 'down'
  #linkError: Error | undefined
  /** Consecutive connection attempts that gave no link. */
  #failedDials = 0
  #cancelTokenRetry: CancelTimer | undefined

  constructor(options: CentralLinkOptions) {
    this.#options = options
    const { groups, clock, logger } = options
    // The monotonic time has microsecond precision, so it differs between two clones of a machine that start together.
    this.#run = `${clock.wallMs()}-${clock.monotonicMs()}`
    this.#outages = new OutageLog(logger, clock)
    this.history = new JournalPositionTracker(options)
    this.admission = new Admission(options.rejoinWith ?? [], clock)
    this.#keyRequests = new ValueKeyRequests(clock)
    options.apps?.onChanged(() => this.#session?.sendApps())
    this.#reporter = new Reporter({
      groups: () => groups.groups(),
      report: group => {
        const report = groups.report(group)
        return report && (options.markReport?.(report) ?? report)
      },
      traceparent: group => groups.traceparent(group),
      nextSeq: () => {
        this.#sent++
        return this.#lastSeq
      },
      send: message => this.#sendReport(message),
      clock,
    })
  }

  get status(): CentralLinkStatus {
    return this.#status
  }

  /** Whether the last attempt at each address has failed. The attempts take turns. */
  get isUnreachable(): boolean {
    return this.#failedDials >= centralAddresses(this.#options.store.state).split(',').length
  }

  /** Whether central has recorded every change. */
  get hasReportedAll(): boolean {
    return this.#reporter.isQuiet
  }

  /** Returns why the node has not joined the group yet, or `undefined` if it is not waiting to join. */
  whyUnserved(group: string): string | undefined {
    const { store, groups } = this.#options
    return whyUnserved(store.state, { group, isMember: groups.isMember(group) }, this.#linkError)
  }

  /** Starts to connect to central. The cluster and this start's boot count must already be durable. */
  start(): void {
    const { store, transport, clock, random } = this.#options
    const { cluster } = store.state
    if (cluster === null)
      throw new KonorError('KONOR_AGENT_NOT_JOINED', 'this agent has no join token: start it with --token')
    this.#reconnectingLink = createReconnectingLink({
      transport,
      clock,
      random,
      backoff: this.#options.backoff ?? CENTRAL_BACKOFF,
      dial: {
        // Read on each attempt, because central may announce new addresses.
        get address() {
          return centralAddresses(store.state)
        },
        keyPair: store.identity,
        remotePublicKey: cluster.key,
        timeoutMs: DIAL_TIMEOUT_MS,
      },
      onLink: (link, address) => this.#open(link, address),
      onDown: down => {
        if (!down.wasUp) this.#failedDials++
        this.#linkError = explainLinkError(down.reason, store.state)
        this.#outages.down({ ...down, reason: this.#linkError })
      },
    })
  }

  changed(group: string, updateKind: UpdateKind): void {
    this.#reporter.changed(group, updateKind)
  }

  /** Fetches a bundle from central. Waits for a link, and resumes after a reconnect. */
  fetchBundle(generation: Generation): Promise<Uint8Array> {
    return this.#fetcher.fetch(generation.digest, generation.sizeBytes)
  }

  /**
   * Requests keys for sealed values. Returns `undefined` if the request was not sent, or if the link ends before the
   * response.
   */
  async requestValueKeys(group: string, ids: readonly string[]): Promise<readonly ValueKey[] | undefined> {
    const isAsked = this.#session?.requestValueKeys(group, ids.slice(0, LINK_VALUE_KEYS_MAX)) ?? false
    return isAsked ? this.#keyRequests.next() : undefined
  }

  formerKeys(group: string, revision: number): FormerKeysLookup {
    return this.#session?.formerKeys?.lookUp(group, revision) ?? {}
  }

  /** Aborts a fetch, because the bundle arrived from another source. */
  forgetBundle(digest: Digest): void {
    this.#fetcher.abort(digest)
  }

  /** Sends process metrics. Returns false while central is unreachable. */
  sendMeasurements(message: MeasuredMessage): boolean {
    return this.#session?.sendMeasurements(message) ?? false
  }

  /** Called when gossip suspects a member. If it is central, the link is checked without waiting for the next ping. */
  onSuspected(member: string): void {
    if (this.#isCentral(member)) this.pingNow()
  }

  /** Called when a member answers a gossip probe. Central's answer does not count, because it delivers no rollback. */
  onAnswered(member: string): void {
    if (!this.#isCentral(member)) this.#options.groups.peerReached()
  }

  #isCentral(member: string): boolean {
    const { cluster } = this.#options.store.state
    return cluster !== null && member === memberIdOf(cluster.key)
  }

  /** Pings at once if central has let this agent delay its next ping. */
  pingNow(): void {
    this.#session?.pingNow()
  }

  /** Closes the link. A graceful stop first sends `leave`, if possible. */
  async stop(isGraceful = true): Promise<void> {
    if (isGraceful) this.#session?.leave()
    this.#reporter.linkDown()
    await this.#reconnectingLink?.stop()
    this.#cancelTokenRetry?.()
    // A late rejection must start no timer.
    this.#cancelTokenRetry = () => {}
    await this.history.persist()
  }

  #open(link: Link, address: string): LinkHandler {
    const session = new CentralSession({
      ...this.#options,
      link,
      address,
      fetcher: this.#fetcher,
      deltas: this.deltas,
      reporter: this.#reporter,
      keyRequests: this.#keyRequests,
      history: this.history,
      admission: this.admission,
      run: this.#run,
      advanceSeqPast: seq => this.#advanceSeqPast(seq),
      onFatal: error => {
        this.#retryTokensLater()
        this.#options.onFatal(error)
      },
      onWelcomed: () => {
        if (this.#session !== session) return
        this.#status = 'up'
        this.#linkError = undefined
        this.admission.welcomed()
        this.#outages.welcomed(link.remoteAddress)
        this.#fetcher.linkUp(link)
        this.#reporter.linkUp()
        session.sendApps()
        this.#options.onUp()
      },
    })
    this.#session = session
    this.#status = 'joining'
    this.#failedDials = 0
    this.#options.membership.linked(link.localAddress)
    void link.closed.then(() => this.#onClosed(session))
    session.begin()
    return session
  }

  /** The agent of `konor run --join` outlives a rejection. A token file may be renewed, and a use may become free. */
  #retryTokensLater(): void {
    const { store, clock, logger, rereadTokens } = this.#options
    if (this.#cancelTokenRetry !== undefined || this.admission.tokens.length === 0) return
    this.#cancelTokenRetry = clock.startTimer(TOKEN_RETRY_MS, () => {
      this.#cancelTokenRetry = undefined
      this.admission.renew(rereadTokens?.() ?? [])
      store
        .update(state => withTokensPending(state, this.admission.tokens))
        .then(() => this.#reconnectingLink?.link?.close())
        .catch((err: unknown) => {
          logger.warn({ err }, 'cannot write the agent state to retry its token')
          this.#retryTokensLater()
        })
    })
  }

  get #lastSeq(): number {
    return this.#options.store.state.boot * SEQS_PER_BOOT + this.#sent
  }

  /**
   * Advances the sequence past `seq`. If central has seen a higher one than the node remembers, the data directory was
   * restored from an older copy.
   */
  async #advanceSeqPast(seq: number): Promise<void> {
    const { store, logger } = this.#options
    if (seq <= this.#lastSeq) return
    const boot = Math.floor(seq / SEQS_PER_BOOT) + 1
    logger.warn(
      { from: store.state.boot, to: boot },
      'data directory was restored from an older copy; advancing the boot counter',
    )
    await store.update(state => ({ ...state, boot: Math.max(state.boot, boot) }))
  }

  #onClosed(session: CentralSession): void {
    session.end()
    if (this.#session !== session) return
    this.#session = undefined
    this.#status = 'down'
    void this.history.persist()
    this.#fetcher.linkDown()
    this.#keyRequests.linkDown()
    this.#reporter.linkDown()
    this.#options.groups.linkDown(session.silentMs)
    this.#options.onDown()
  }

  #sendReport(message: Parameters<CentralSession['sendReport']>[0]): boolean {
    const { faults, logger } = this.#options
    try {
      faults.hit('agent.before-report')
      const accepted = this.#session?.sendReport(message) ?? false
      if (accepted) faults.hit('agent.after-report')
      return accepted
    } catch (error) {
      logger.error({ err: error, seq: message.seq }, 'cannot send a report to central; retrying')
      return true
    }
  }
}
