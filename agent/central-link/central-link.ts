import type { Digest } from '../../actors/vocabulary/canonical/digest.ts'
import { KonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import { type BlobFetcher, createBlobFetcher } from '../../runtime/network/links/blob-transfer.ts'
import { type KeptLink, keepLinked } from '../../runtime/network/links/keep-linked.ts'
import type { Link, LinkHandler } from '../../runtime/network/links/link.ts'
import { LINK_VALUE_KEYS_MAX } from '../../runtime/network/links/message-bounds.ts'
import type { MeasuredMessage } from '../../runtime/network/links/protocol.ts'
import type { ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { Backoff } from '../../runtime/lib/ports/backoff.ts'
import { Admission } from './admission.ts'
import type { CentralLinkOptions } from './central-link-options.ts'
import { centralAddresses, inWordsOfJoining, whyUnserved } from './joining.ts'
import { CentralSession } from './central-session.ts'
import { FollowedHistory } from './followed-history.ts'
import { OutageLog } from './outage-log.ts'
import type { News } from '../groups/group-views.ts'
import { Reporter } from './reporter.ts'
import { ValueKeyAsks } from './value-key-asks.ts'

/** How an agent looks for central: a fleet that lost it is back within seconds and does not come as one wave. */
export const CENTRAL_BACKOFF: Backoff = { minMs: 200, maxMs: 5_000 }
const DIAL_TIMEOUT_MS = 10_000
/** Report sequences of one start of the agent: `boot` counts the starts, so that they rise for ever. */
export const SEQS_PER_BOOT = 2 ** 32

/** `down`: no link. `joining`: central has not welcomed the node yet. */
export type CentralLinkStatus = 'down' | 'joining' | 'up'

/** The agent's side of its link to central: held for ever, one session after the other. */
export class CentralLink {
  readonly #options: CentralLinkOptions
  readonly #fetcher: BlobFetcher = createBlobFetcher()
  readonly #reporter: Reporter
  readonly #outages: OutageLog
  readonly #asks: ValueKeyAsks
  readonly history: FollowedHistory
  readonly admission: Admission
  #kept: KeptLink | undefined
  #session: CentralSession | undefined
  readonly #run: string
  #sent = 0
  #status: CentralLinkStatus = 'down'
  #trouble: Error | undefined

  constructor(options: CentralLinkOptions) {
    this.#options = options
    const { groups, clock, logger } = options
    // The second is exact to the microsecond: of two copies of a machine that start together it differs.
    this.#run = `${clock.wallMs()}-${clock.monotonicMs()}`
    this.#outages = new OutageLog(logger, clock)
    this.history = new FollowedHistory(options)
    this.admission = new Admission(options.rejoinWith ?? [], clock)
    this.#asks = new ValueKeyAsks(clock)
    options.apps?.onChanged(() => this.#session?.sendApps())
    this.#reporter = new Reporter({
      groups: () => groups.groups(),
      report: group => groups.report(group),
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

  /** Why joining the group has not worked yet; undefined when the node is not waiting for that. */
  whyUnserved(group: string): string | undefined {
    const { store, groups } = this.#options
    return whyUnserved(store.state, { group, isMember: groups.belongs(group) }, this.#trouble)
  }

  /** Begins to look for central. The state must name the cluster, and count this start, durably. */
  start(): void {
    const { store, transport, clock, random } = this.#options
    const { cluster } = store.state
    if (cluster === null)
      throw new KonorError('KONOR_AGENT_NOT_JOINED', 'this agent has no join token: start it with --token')
    this.#kept = keepLinked({
      transport,
      clock,
      random,
      backoff: this.#options.backoff ?? CENTRAL_BACKOFF,
      dial: {
        // Read for each attempt: centrals may be new.
        get address() {
          return centralAddresses(store.state)
        },
        keyPair: store.identity,
        remotePublicKey: cluster.key,
        timeoutMs: DIAL_TIMEOUT_MS,
      },
      onLink: (link, address) => this.#open(link, address),
      onDown: down => {
        this.#trouble = inWordsOfJoining(down.reason, store.state)
        this.#outages.down({ ...down, reason: this.#trouble })
      },
    })
  }

  changed(group: string, news: News): void {
    this.#reporter.changed(group, news)
  }

  /** A bundle from central: waits for a link, goes on where it was when the link is another. */
  fetchBundle(generation: Generation): Promise<Uint8Array> {
    return this.#fetcher.fetch(generation.digest, generation.sizeBytes)
  }

  /** Keys of sealed values; undefined when central did not hear the question, or is gone before it answered. */
  async askValueKeys(group: string, ids: readonly string[]): Promise<readonly ValueKey[] | undefined> {
    const isAsked = this.#session?.askValueKeys(group, ids.slice(0, LINK_VALUE_KEYS_MAX)) ?? false
    return isAsked ? this.#asks.next() : undefined
  }

  /** The bundle is here by another way. */
  forgetBundle(digest: Digest): void {
    this.#fetcher.abort(digest)
  }

  /** Tells what local processes measured; false while central is away. */
  sendMeasured(message: MeasuredMessage): boolean {
    return this.#session?.sendMeasured(message) ?? false
  }

  /** Says `leave` when it can and ends the link. */
  async stop(): Promise<void> {
    this.#session?.leave()
    this.#reporter.linkDown()
    await this.#kept?.stop()
    await this.history.keep()
  }

  #open(link: Link, address: string): LinkHandler {
    const session = new CentralSession({
      ...this.#options,
      link,
      address,
      fetcher: this.#fetcher,
      reporter: this.#reporter,
      asks: this.#asks,
      history: this.history,
      admission: this.admission,
      run: this.#run,
      speakAbove: seq => this.#speakAbove(seq),
      onWelcomed: () => {
        if (this.#session !== session) return
        this.#status = 'up'
        this.#trouble = undefined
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
    this.#options.membership.linked(link.localAddress)
    void link.closed.then(() => this.#closed(session))
    session.begin()
    return session
  }

  get #lastSeq(): number {
    return this.#options.store.state.boot * SEQS_PER_BOOT + this.#sent
  }

  /** Central heard more of this node than it remembers to have said: its directory was put back to an earlier day. */
  async #speakAbove(seq: number): Promise<void> {
    const { store, logger } = this.#options
    if (seq <= this.#lastSeq) return
    const boot = Math.floor(seq / SEQS_PER_BOOT) + 1
    logger.warn(
      { from: store.state.boot, to: boot },
      'data directory was restored from an older copy; advancing the boot counter',
    )
    await store.update(state => ({ ...state, boot: Math.max(state.boot, boot) }))
  }

  #closed(session: CentralSession): void {
    session.end()
    if (this.#session !== session) return
    this.#session = undefined
    this.#status = 'down'
    void this.history.keep()
    this.#fetcher.linkDown()
    this.#asks.linkDown()
    this.#reporter.linkDown()
    this.#options.groups.linkDown()
    this.#options.onDown()
  }

  #sendReport(message: Parameters<CentralSession['sendReport']>[0]): boolean {
    const { faults, logger } = this.#options
    try {
      faults.hit('agent.before-report')
      const taken = this.#session?.sendReport(message) ?? false
      if (taken) faults.hit('agent.after-report')
      return taken
    } catch (error) {
      logger.error({ err: error, seq: message.seq }, 'cannot send a report to central; retrying')
      return true
    }
  }
}
