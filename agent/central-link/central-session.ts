import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { errors } from '../../actors/domain/errors/index.ts'
import { isKonorError, KonorError } from '../../actors/domain/errors/konor-error.ts'
import {
  type BlobFetcher,
  type BlobServer,
  createBlobServer,
} from '../../runtime/network/links/blob-transfer.ts'
import type { ReceivedDeltas } from '../../runtime/network/links/bundle-delta.ts'
import { clipApps, clipReason } from '../../runtime/network/links/clip-text.ts'
import { createHeartbeat, type Heartbeat } from '../../runtime/network/links/heartbeat.ts'
import { decodeCentralMessage, encodeAgentMessage } from '../../runtime/network/links/link-codec.ts'
import type { Link, LinkHandler } from '../../runtime/network/links/link.ts'
import { LongMessages } from '../../runtime/network/links/long-messages.ts'
import {
  type AgentMessage,
  type CentralMessage,
  type CentralsMessage,
  type DesiredStateMessage,
  type GroupsMessage,
  LINK_PROTOCOL,
  type MeasuredMessage,
  type PingMessage,
  type Redeemed,
  type Refused,
  type ReportMessage,
  type AppControlMessage,
  type Welcome,
  type RequestsQuery,
} from '../../runtime/network/links/protocol.ts'
import type { Admission } from './admission.ts'
import type { CentralLinkOptions } from './central-link-options.ts'
import type { JournalPositionTracker } from './journal-position-tracker.ts'
import { logIgnoredName, withCentrals, withTokensPending, withTokenSettled } from './joining.ts'
import type { Reporter } from './reporter.ts'
import type { ValueKeyRequests } from './value-key-requests.ts'
import { FormerKeyRequests } from './former-key-requests.ts'

/** The heartbeat interval until `welcome` sets one. */
const HEARTBEAT_DEFAULT_MS = 5_000
/** The link closes after this many missed heartbeats. */
const HEARTBEATS_MISSED_MAX = 4

export interface CentralSessionOptions extends Omit<CentralLinkOptions, 'transport' | 'backoff'> {
  readonly link: Link
  /** The address at which central was reached. */
  readonly address: string
  readonly fetcher: BlobFetcher
  readonly deltas: ReceivedDeltas
  readonly reporter: Reporter
  readonly keyRequests: ValueKeyRequests
  readonly history: JournalPositionTracker
  readonly admission: Admission
  /** See `hello`. */
  readonly run: string
  /** Resolves once all future reports have a higher sequence number. */
  readonly advanceSeqPast: (reportSeq: number) => Promise<void>
  /** Called after central's welcome has been processed. */
  readonly onWelcomed: () => void
}

/**
 * One connection to central. It redeems pending tokens, sends `hello` and awaits `welcome`. It then receives desired
 * state and sends reports. Redemption is idempotent, so a broken session can restart from the beginning.
 */
export class CentralSession implements LinkHandler {
  readonly #options: CentralSessionOptions
  readonly #pendingTokens = new Set<string>()
  readonly #longMessages = new LongMessages(piece => this.#send(piece))
  #heartbeat: Heartbeat
  /** Serves bundles to a central that has surveyed this node. */
  #bundles: BlobServer | undefined
  #isWelcomed = false
  #ended = false
  /** How long central had been silent, if that closed the link. */
  silentMs = 0
  /** Set once a central that answers them has welcomed the node. */
  formerKeys: FormerKeyRequests | undefined

  constructor(options: CentralSessionOptions) {
    this.#options = options
    this.#heartbeat = this.#watch(HEARTBEAT_DEFAULT_MS)
  }

  begin(): void {
    const { tokens, name } = this.#options.store.state
    for (const { id, secret, state } of tokens) {
      if (state !== 'pending' || secret === null || name === null) continue
      this.#pendingTokens.add(id)
      this.#send({ t: 'redeem', token: id, secret, name })
    }
    this.#sendHelloWhenTokensSettle()
  }

  onMessage(bytes: Uint8Array): void | Promise<void> {
    const message = decodeCentralMessage(bytes)
    this.#heartbeat.markAlive()
    if (message !== undefined && !this.#ended) return this.#dispatch(message)
  }

  sendReport(message: ReportMessage): boolean {
    if (!this.#isWelcomed || this.#ended) return false
    const accepted = this.#options.link.send(encodeAgentMessage(message))
    if (!accepted) void this.#options.link.drained().then(() => this.#options.reporter.flush())
    return accepted
  }

  /** Returns false if the message was not sent. The measurements then wait for the next attempt. */
  sendMeasurements(message: MeasuredMessage): boolean {
    return this.#isWelcomed && !this.#ended && this.#options.link.send(encodeAgentMessage(message))
  }

  /** Returns false if the request was not sent. */
  requestValueKeys(group: string, ids: readonly string[]): boolean {
    const message = { t: 'ask-value-keys', group, ids } as const
    return this.#isWelcomed && !this.#ended && this.#options.link.send(encodeAgentMessage(message))
  }

  /** Sends the current list of this node's applications. */
  sendApps(): void {
    const { apps } = this.#options
    if (apps !== undefined && this.#isWelcomed && !this.#ended)
      this.#send({ t: 'apps', apps: clipApps(apps.list()) })
  }

  /** Announces a graceful leave. */
  leave(): void {
    if (this.#isWelcomed && !this.#ended) this.#send({ t: 'leave' })
  }

  pingNow(): void {
    this.#heartbeat.wake()
  }

  end(): void {
    this.#ended = true
    this.formerKeys = undefined
    this.#heartbeat.stop()
  }

  #dispatch(message: CentralMessage): void | Promise<void> {
    const { fetcher, reporter } = this.#options
    switch (message.t) {
      case 'redeemed':
        return this.#onRedeemed(message)
      case 'welcome':
        return this.#onWelcome(message)
      case 'groups':
        return this.#onGroups(message)
      case 'gossip':
        return this.#options.membership.invited(message.gossip)
      case 'centrals':
        return this.#onCentrals(message)
      case 'desire':
        return this.#onDesiredState(message)
      case 'recorded':
        return reporter.recorded(message.seq)
      case 'chunk':
        return fetcher.onChunk(message)
      case 'former-keys':
        return this.formerKeys?.answered(message)
      case 'value-keys':
        return this.#options.keyRequests.answered(message)
      case 'piece':
      case 'piece-taken': {
        const whole = this.#longMessages.take(message)
        return whole && this.#options.runner?.receive(whole)
      }
      case 'steer':
        return void this.#onControl(message)
      case 'ping':
        return this.#send({ t: 'pong', n: message.n })
      case 'ask-requests':
        return this.#answerRequests(message)
      case 'survey':
        return this.#onSurvey()
      case 'fetch':
        return this.#bundles?.serve(this.#options.link, message)
      case 'pong':
        if (this.#isWelcomed) this.#options.history.advance(message.history)
        return this.#heartbeat.pong(message.n, message.restMs)
      case 'refused':
        return this.#onRefused(message)
    }
  }

  async #onRedeemed({ token, group, name }: Redeemed): Promise<void> {
    const { store, groups, logger } = this.#options
    // With a new token, the chosen name was stored as a request, because the node might have been removed.
    logIgnoredName(logger, store.state.name ?? undefined, name)
    // Persist before `hello`. The agent redeems a token again until it has recorded the result.
    await store.update(state => ({ ...withTokenSettled(state, token, 'redeemed'), name }))
    logger.info({ tokenId: token, group, node: name }, group === undefined ? 'joined' : 'joined a group')
    if (group !== undefined) groups.joined(group)
    this.#onTokenSettled(token)
  }

  async #onWelcome(welcome: Welcome): Promise<void> {
    const { groups, membership, link, onWelcomed } = this.#options
    const { protocol, timeline, epoch, heartbeatMs } = welcome
    if (protocol < LINK_PROTOCOL.min || protocol > LINK_PROTOCOL.max) {
      const range = `${LINK_PROTOCOL.min} to ${LINK_PROTOCOL.max}`
      link.close(
        new KonorError('KONOR_LINK_MALFORMED', `central chose protocol ${protocol}, agent supports ${range}`),
      )
      return
    }
    this.#heartbeat.stop()
    this.#heartbeat = this.#watch(heartbeatMs)
    const orphaned = await this.#options.history.welcomed(welcome, groups.order)
    await this.#runFenced(() => groups.welcomed({ timeline, epoch, groups: welcome.groups, orphaned }))
    if (orphaned.length > 0)
      this.#options.logger.warn(
        { groups: orphaned },
        "central was restored from data that lacks this node's subscription to these groups; they stay stale until the node rejoins them with new tokens",
      )
    await this.#options.advanceSeqPast(welcome.reportSeq ?? 0)
    if (this.#ended) return
    this.#isWelcomed = true
    this.formerKeys = new FormerKeyRequests(this.#options.clock, query => this.#send(query))
    membership.welcomed(welcome)
    onWelcomed()
    this.#options.runner?.linked(this.#longMessages)
  }

  async #onGroups(message: GroupsMessage): Promise<void> {
    const { store, groups, membership } = this.#options
    const orphaned = store.state.orphaned.filter(group => !message.groups.includes(group))
    await this.#runFenced(() => groups.welcomed({ ...message, orphaned }))
    if (!this.#ended) membership.welcomed(message)
  }

  #answerRequests({ n, group, revision, routes: asked, onlyRoutes, historyMax }: RequestsQuery): void {
    const { groups, link, logger } = this.#options
    const watch = groups.requests(group)
    const counts = (onlyRoutes ? undefined : watch?.evidenceFor(revision)) ?? {
      candidateMs: null,
      processes: [],
    }
    const { routes = [], revealed = [] } = (asked && watch?.routes.answer(asked)) ?? {}
    for (const one of revealed) logger.warn({ group, ...one }, 'a route keeps failing since a change')
    const history = (historyMax === undefined ? undefined : watch?.routes.history(historyMax)) ?? []
    const reports = { ...(routes.length > 0 && { routes }), ...(history.length > 0 && { history }) }
    // Ignore a full queue, because central asks again.
    link.send(encodeAgentMessage({ t: 'requests', n, ...counts, ...reports }))
  }

  #onSurvey(): void {
    const { store, history, logger } = this.#options
    // Central requests a bundle in chunks, so cache it to read and decrypt it only once.
    let last: { readonly digest: Digest; readonly bytes: Promise<Uint8Array | undefined> } | undefined
    this.#bundles = createBlobServer({
      getBlob: digest =>
        (last = last?.digest === digest ? last : { digest, bytes: store.generations.get(digest) }).bytes,
      onError: (err, digest) => logger.warn({ err, digest }, 'cannot read a bundle that central requested'),
    })
    for (const message of history.runs()) this.#send(message)
  }

  /** Central sends this after every welcome, and it is usually unchanged. */
  async #onCentrals({ addresses }: CentralsMessage): Promise<void> {
    const { store, address, logger } = this.#options
    const known = withCentrals(store.state, addresses, address).cluster?.centrals
    if (store.state.cluster?.centrals?.join() === known?.join()) return
    try {
      await store.probe.unlessHung(store.update(state => withCentrals(state, addresses, address)))
      logger.info({ addresses }, 'stored the addresses of central')
    } catch (error) {
      // The link must stay open to report the disk. The next welcome repeats the addresses.
      if (!store.probe.isUnwritable) throw error
      logger.warn({ err: error, addresses }, 'cannot store the addresses of central')
    }
  }

  async #onDesiredState(message: DesiredStateMessage): Promise<void> {
    const { desire, traceparent, proof, history, bundle, deltas = [] } = message
    this.#options.deltas.add(deltas)
    if (bundle !== undefined) this.#options.fetcher.offer(bundle)
    if (this.#isWelcomed) this.#options.history.advance(history)
    const { group, timeline, epoch, retry, committed, candidate, removed } = desire
    const revisions = { committed: committed?.revision, candidate: candidate?.revision }
    const fields = { group, timeline, epoch, retry, ...revisions }
    this.#options.logger.debug({ ...fields, activate: candidate?.activate, traceparent }, 'desired state')
    await this.#runFenced(() => this.#options.groups.desired(desire, traceparent, proof))
    if (removed && !this.#ended) this.#options.membership.removedFrom(group)
  }

  /** Closes the link if central's epoch is fenced. */
  async #runFenced(take: () => Promise<void>): Promise<void> {
    try {
      await take()
    } catch (error) {
      if (!isKonorError(error, 'KONOR_AGENT_FENCED')) throw error
      this.#options.logger.warn({ err: error, code: error.code }, 'rejected a central with an older epoch')
      this.#options.link.close(error)
    }
  }

  /** The link does not await this, so an application request blocks nothing else. */
  async #onControl({ t: _t, n, ...request }: AppControlMessage): Promise<void> {
    const { apps } = this.#options
    try {
      if (apps === undefined)
        throw new KonorError('KONOR_APPS_UNKNOWN', 'this agent manages no applications: start it with --apps')
      await apps.control(request)
      if (!this.#ended) this.#send({ t: 'steered', n })
    } catch (thrown) {
      const { code, message } = isKonorError(thrown)
        ? thrown
        : new KonorError('KONOR_APPS_FAILED', (thrown as Error).message)
      if (!this.#ended) this.#send({ t: 'steered', n, code, message: clipReason(message) })
    }
  }

  async #onRefused(message: Refused): Promise<void> {
    const { fetcher, store, membership, logger, admission } = this.#options
    if (fetcher.onRefused(message)) return
    const { code, about, final } = message
    this.#options.history.refused(message, this.#options.address)
    const fields = { code, about, final, reason: message.message }
    if (code === 'KONOR_ENGINE_UNKNOWN_IDENTITY') await this.#onRejectedAsUnknown()
    if (code === 'KONOR_LINK_DUPLICATE') membership.displaced()
    if (about === undefined || !this.#pendingTokens.has(about)) {
      if (!final) return logger.error(fields, 'central rejected this agent')
      // The outage log reports the reason with deduplication, because retries may continue for days.
      logger.debug(fields, 'central rejected this agent')
      return this.#options.link.close(errorFromRefusal(message))
    }
    logger.error(fields, 'central rejected this agent')
    if (mayBeGrantedLater(code) || admission.waitsForName(message))
      return this.#options.link.close(errorFromRefusal(message))
    await store.update(state => withTokenSettled(state, about, 'refused', message.message))
    this.#giveUpWithoutGroups(message)
    this.#onTokenSettled(about)
  }

  /** An ephemeral node rejoins. If it cannot, the agent exits, so that its next start reads a new token. */
  async #onRejectedAsUnknown(): Promise<void> {
    const { store, membership, logger, admission, rereadTokens, onFatal } = this.#options
    membership.expelled()
    admission.rejectedAsUnknown()
    if (admission.tokens.length === 0) return
    admission.renew(rereadTokens?.() ?? [])
    const refused = admission.refusedToken(store.state)
    if (refused !== undefined) {
      const { id, refusal = 'create a new one' } = refused
      const message = `central removed this node and rejected token ${id}: ${refusal}`
      return onFatal(new KonorError('KONOR_AGENT_BAD_TOKEN', message, { details: { token: id } }))
    }
    logger.info({}, 'central removed this ephemeral node; rejoining')
    await store.update(state => withTokensPending(state, admission.tokens))
  }

  #giveUpWithoutGroups({ code, about, message }: Refused): void {
    const { tokens } = this.#options.store.state
    if (tokens.some(token => token.state !== 'refused')) return
    const error = new KonorError('KONOR_AGENT_BAD_TOKEN', `central rejected token ${about}: ${message}`, {
      details: { code, token: about },
      ...(code === 'KONOR_ENGINE_NAME_TAKEN'
        ? { help: 'The token is valid. Start the agent with `--name NAME`.' }
        : {}),
    })
    this.#options.onFatal(error)
  }

  #onTokenSettled(token: string): void {
    if (this.#pendingTokens.delete(token)) this.#sendHelloWhenTokensSettle()
  }

  #sendHelloWhenTokensSettle(): void {
    const { store, platform, version, chosenName } = this.#options
    const { cluster, name, tokens, labels } = store.state
    const { timeline, epoch } = this.#options.groups.order
    if (this.#pendingTokens.size > 0 || cluster === null || name === null) return
    if (!tokens.some(token => token.state === 'redeemed')) return
    const protocol = [LINK_PROTOCOL.min, LINK_PROTOCOL.max] as const
    this.#send({
      t: 'hello',
      protocol,
      cluster: cluster.id,
      name,
      timeline,
      epoch,
      labels,
      platform,
      version,
      opens: true,
      variants: true,
      regroups: true,
      deltas: true,
      requests: true,
      ...(chosenName !== undefined && { chosenName }),
      run: this.#options.run,
      ...this.#options.history.helloFields,
    })
  }

  #watch(intervalMs: number): Heartbeat {
    const { clock, link } = this.#options
    return createHeartbeat({
      clock,
      intervalMs,
      timeoutMs: intervalMs * HEARTBEATS_MISSED_MAX,
      // Ignore a full queue. The queued messages also show central that the node is alive.
      ping: n => void link.send(encodeAgentMessage(this.#ping(n))),
      onSilent: silentMs => {
        this.silentMs = silentMs
        link.close(new KonorError('KONOR_LINK_SILENT', `central was silent for ${Math.round(silentMs)} ms`))
      },
    })
  }

  #ping(n: number): PingMessage {
    const { heartbeat } = this.#options.membership
    return { t: 'ping', n, ...(heartbeat === undefined ? {} : { heartbeat }) }
  }

  /** Sends a small control message. A link that is too full for one is stalled, so it is closed. */
  #send(message: AgentMessage): void {
    const { link } = this.#options
    if (!link.send(encodeAgentMessage(message)))
      link.close(new KonorError('KONOR_LINK_BUSY', `cannot send ${message.t}: link buffer is full`))
  }
}

/** Returns whether the same request may succeed later. */
function mayBeGrantedLater(code: string): boolean {
  return Object.hasOwn(errors, code) && errors[code as keyof typeof errors].retryable
}

/** Maps a rejection to a local error code, so that the reconnect logic knows whether a fast retry helps. */
function errorFromRefusal({ code, message }: Refused): KonorError {
  const known = Object.hasOwn(errors, code) ? (code as keyof typeof errors) : 'KONOR_LINK_REFUSED'
  return new KonorError(known, message, { details: { code } })
}
