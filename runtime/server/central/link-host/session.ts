import { identityAddress } from '../../../../actors/domain/addresses.ts'
import { compareOrder } from '../../../../actors/domain/command-order.ts'
import type { ErrorCode } from '../../../../actors/domain/errors/index.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { claimsOf } from '../../../core/leader/own-history.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import { LINK_FETCHES_MAX } from '../../../network/links/blob-transfer.ts'
import { decodeAgentMessage, encodeCentralMessage } from '../../../network/links/link-codec.ts'
import type { Link, LinkHandler } from '../../../network/links/link.ts'
import { LongMessages } from '../../../network/links/long-messages.ts'
import type {
  AgentHello,
  AgentMessage,
  ValueKeysRequest,
  CentralMessage,
  FetchMessage,
  PieceMessage,
  PieceAck,
  Redeem,
  ReportMessage,
} from '../../../network/links/protocol.ts'
import type { DesiredStateReceiver } from './desired-state-feed.ts'
import { helloInput, redeemInput, reportInput } from './inputs.ts'
import {
  MESSAGES_PER_SWEEP_MAX,
  REDEEM_FAILURES_PER_LINK_MAX,
  REDEEMS_PER_LINK_MAX,
  REPORT_GROUPS_MAX,
  REPORTS_WAITING_MAX,
} from './link-host-options.ts'
import type { MonitoredLink } from './liveness-monitor.ts'
import { checkHello, type SessionHost, acceptMeasured, acceptPing, welcomeOf } from './session-host.ts'
import { recordRefusal } from './record-refusal.ts'
import { RevisionSurvey } from './revision-survey.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { scopesOf, type Seals } from '../../../lib/sealing/seals.ts'
import type { ValueKey } from '../../../lib/sealing/value-key.ts'
import { groupsOf } from './desired-state.ts'
import { tokenLabelsOf } from '../../../core/leader/commands/machine-rights.ts'
import type { NodeLabels } from '../../../../actors/domain/node-labels.ts'
import { pathsFor, trustedLabels } from '../../../../actors/domain/layering.ts'
import { findFormerKeys } from './find-former-keys.ts'

/**
 * Handles one agent link: redemptions, `hello`, and after `welcome`, incoming reports and outgoing desired state. Any
 * wait blocks only this link. A session has no timers, so that thousands are cheap.
 */
export class AgentSession implements LinkHandler, DesiredStateReceiver, MonitoredLink {
  readonly link: Link
  readonly groups: DesiredStateReceiver['groups'] = new Map()
  readonly #host: SessionHost<AgentSession>
  /** Empty until `hello` is accepted. */
  node = ''
  lastSeenAtMs: number
  /** True while central makes the peer wait. Silence then does not count against it. */
  isHeld = false
  /** Observed time since which central has been waiting for the peer. */
  waitsSinceMs: number
  /** Newest gossip key stage that the agent has acknowledged. */
  keyStage = 0
  pongs = 0
  #isEnded = false
  #survey: RevisionSurvey | undefined
  /** Set only for runners. */
  #longMessages: LongMessages | undefined
  #redeems = 0
  #failures = 0
  #messages = 0
  #reports = 0
  #fetches = 0
  #reportDone: (() => void) | undefined

  constructor(link: Link, host: SessionHost<AgentSession>) {
    this.link = link
    this.#host = host
    this.lastSeenAtMs = host.time.nowMs()
    this.waitsSinceMs = this.lastSeenAtMs
  }

  /** The peer's key in hexadecimal. */
  get key(): string {
    return Buffer.from(this.link.remotePublicKey).toString('hex')
  }

  /** The peer's address without the port. */
  get remoteHost(): string {
    return hostOf(this.link.remoteAddress)
  }

  onMessage(bytes: Uint8Array): void | Promise<void> {
    if (this.#isEnded) return
    this.lastSeenAtMs = this.#host.time.nowMs()
    if (++this.#messages > MESSAGES_PER_SWEEP_MAX)
      return this.refuse('KONOR_LINK_FLOOD', 'this link exceeded its message rate limit')
    try {
      const message = decodeAgentMessage(bytes)
      if (message !== undefined)
        return this.node === '' ? this.#handleBeforeWelcome(message) : this.#handleMessage(message, this.node)
    } catch (thrown) {
      this.#fail(thrown)
    }
  }

  /** Sends the reason and closes the link. */
  refuse(code: ErrorCode, message: string, about?: string): void {
    if (this.#isEnded) return
    this.end()
    this.#host.counters.refused++
    const isOfHistory = code === 'KONOR_LINK_LOOKING' || code === 'KONOR_LINK_OTHER_HISTORY'
    const claim = isOfHistory ? claimsOf(this.#host.leader.view).at(-1) : undefined
    // The history guard logs these once, because the agents reconnect every few seconds.
    const node = this.node || (this.#identity() ?? '')
    if (!isOfHistory) this.#host.logger.warn({ code, node, from: this.link.remoteAddress }, 'closed a link')
    this.send({ t: 'refused', code, message, final: true, ...(about && { about }), ...(claim && { claim }) })
    this.link.close(new KonorError(code, message))
  }

  /** Stops reading from the link and releases anything that waits on it. */
  end(): void {
    this.#isEnded = true
    if (this.#longMessages !== undefined)
      this.#host.hooks.runners?.onDisconnect(this.node, this.#longMessages)
    this.#reportDone?.()
  }

  /** Sends new gossip keys. The agent handles messages in order, so its pong also acknowledges the keys. */
  sendGossipKeys(notice: Uint8Array, keyStage: number): void {
    this.link.send(notice)
    this.send({ t: 'ping', n: keyStage })
  }

  /** Resets the rate limit counter after a sweep. */
  resetRateLimit(): void {
    this.#messages = 0
  }

  probe(): void {
    this.send({ t: 'ping', n: 0 })
  }

  giveUp(silentMs: number): void {
    this.link.close(
      new KonorError('KONOR_LINK_SILENT', `no message from the agent for ${Math.round(silentMs)} ms`),
    )
  }

  #handleBeforeWelcome(message: AgentMessage): void | Promise<void> {
    if (this.#survey?.take(message) === true) {
      // Chunks are exempt from the rate limit. Requests bound their number, and each one is progress.
      if (message.t === 'chunk') this.#messages--
      this.waitsSinceMs = this.lastSeenAtMs
      return
    }
    switch (message.t) {
      case 'redeem':
        if (this.#host.guard.closed !== undefined) throw this.#host.guard.closed
        return this.#holdWhile(this.#redeem(message))
      case 'hello':
        if (this.#survey !== undefined) return this.refuse('KONOR_LINK_MALFORMED', 'received a second hello')
        return this.#holdWhile(this.#hello(message))
      case 'ping':
      case 'pong':
        return
      default:
        if (this.#identity() === undefined) return this.#refuseUnknown()
        return this.refuse('KONOR_LINK_MALFORMED', `received ${message.t} before hello`)
    }
  }

  #handleMessage(message: AgentMessage, node: string): void | Promise<void> {
    switch (message.t) {
      case 'report':
        return this.#report(message, node)
      case 'fetch':
        return this.#fetch(message)
      case 'ask-former-keys':
        return this.#holdWhile(
          findFormerKeys(this.#host.leader, node, message).then(keys =>
            this.#sendOrClose({ ...message, t: 'former-keys', keys }),
          ),
        )
      case 'ask-value-keys':
        return this.#sendValueKeys(message, node)
      case 'ping':
        return this.send(acceptPing(this.#host, node, message))
      case 'pong':
        this.pongs++
        this.keyStage = Math.max(this.keyStage, message.n)
        return
      case 'measured':
        return acceptMeasured(this.#host, node, message)
      case 'requests':
        return this.#host.hooks.onRequests?.(node, message)
      case 'apps':
        return this.#host.hooks.apps?.onMessage(node, message)
      case 'steered':
        return this.#host.hooks.apps?.onControlResult(node, message)
      case 'piece':
      case 'piece-taken':
        return this.#handleLongMessage(message, node)
      case 'leave':
        this.#host.left(this)
        return this.link.close()
      case 'redeem':
        return this.#holdWhile(this.#redeem(message))
      case 'hello':
        return this.refuse('KONOR_LINK_MALFORMED', 'received a second hello')
      case 'runs':
      case 'chunk':
      case 'refused':
        return this.refuse('KONOR_LINK_MALFORMED', `received ${message.t} without a matching request`)
    }
  }

  #handleLongMessage(message: PieceMessage | PieceAck, node: string): void {
    const long = (this.#longMessages ??= new LongMessages(piece => this.#sendOrClose(piece)))
    if (long.isFlowControlled(message)) this.#messages--
    const whole = long.take(message)
    if (whole !== undefined) this.#host.hooks.runners?.onMessage(node, long, whole)
  }

  async #redeem(message: Redeem): Promise<void> {
    const { redeems, leader, logger } = this.#host
    const { token } = message
    // Exempt from the rate limit, because an agent sends all its tokens at once.
    this.#messages--
    if (++this.#redeems > REDEEMS_PER_LINK_MAX)
      return this.refuse('KONOR_LINK_FLOOD', 'too many join tokens on one link', token)
    try {
      const input = redeemInput(message, this.key)
      const { body } = await redeems.run(
        this.remoteHost,
        () => leader.submit(() => ({ input })),
        // An agent that waits for its name has a valid token, and must not lock out others at its address.
        thrown => isKonorError(thrown) && !thrown.spec.retryable && thrown.code !== 'KONOR_ENGINE_NAME_TAKEN',
      )
      const { node, ...added } = body as { readonly node: string; readonly group?: string }
      this.#sendOrClose({ t: 'redeemed', token, ...added, name: node })
      logger.info({ tokenId: token, node, ...added, from: this.link.remoteAddress }, 'accepted a join token')
    } catch (thrown) {
      if (!isKonorError(thrown)) throw thrown
      const { code, message: why } = thrown
      logger.warn(
        { code, reason: why, tokenId: token, from: this.link.remoteAddress },
        'rejected a join token',
      )
      void recordRefusal(this.#host, token, thrown)
      if (code === 'KONOR_LINK_ATTEMPTS' || ++this.#failures >= REDEEM_FAILURES_PER_LINK_MAX)
        return this.refuse(code, why, token)
      this.#host.counters.refused++
      this.send({ t: 'refused', code, message: why, final: false, about: token })
    }
  }

  async #hello(hello: AgentHello): Promise<void> {
    const { leader, clusterId, guard, clock } = this.#host
    const known = this.#identity()
    checkHello(hello, clusterId, leader.position, clock.wallMs())
    // Check history before the key. A copy does not know nodes that joined later, and must not report them as removed.
    const afterSurvey = await guard.admit(hello, known)
    if (known === undefined) return this.#refuseUnknown()
    if (afterSurvey === undefined) return this.#welcome(hello, known, [])
    this.#survey = new RevisionSurvey(this.link)
    // Not awaited, because a paused link is not read and the responses arrive on it.
    this.#survey
      .ask()
      .then(afterSurvey)
      .then(keeps => this.#holdWhile(this.#welcome(hello, known, keeps)))
      .catch((thrown: unknown) => this.#fail(thrown))
  }

  async #welcome(hello: AgentHello, known: string, keeps: readonly string[]): Promise<void> {
    const { leader, logger } = this.#host
    if (await this.#host.isNameInUse(known, this, hello.run)) {
      const advice =
        'stop this agent, or restart it with an empty data directory, a new token and a different name'
      return this.refuse('KONOR_LINK_DUPLICATE', `another agent is using the key of node ${known}: ${advice}`)
    }
    if (this.#isEnded) return
    const input = helloInput(hello, this.key, known)
    const { body } = await this.#host.facts.hello(this, input, this.#redeems === 0)
    if (this.#isEnded) return
    const { node } = body as { readonly node: string }
    if (compareOrder(hello, leader.position) > 0)
      return this.refuse('KONOR_ENGINE_NO_LEADER', 'the agent has already seen a newer leader')
    if (this.#identity() !== node) return this.#refuseUnknown()
    if (!this.#host.admit(this, node)) return
    const welcome = welcomeOf(this.#host, node, keeps)
    this.#sendOrClose(welcome)
    if (this.#host.membership !== undefined) this.send({ t: 'ping', n: this.#host.membership.keyStage })
    logger.info({ node, groups: welcome.groups.length, version: hello.version }, 'agent connected')
    this.#host.feed.add(this)
  }

  #report(message: ReportMessage, node: string): void | Promise<void> {
    if (message.groups.length > REPORT_GROUPS_MAX)
      return this.refuse('KONOR_LINK_MALFORMED', `a report may contain at most ${REPORT_GROUPS_MAX} groups`)
    this.#reports++
    this.#record(message, node)
      .catch((thrown: unknown) => this.#fail(thrown))
      .finally(() => {
        this.#reports--
        this.#reportDone?.()
      })
    if (this.#reports < REPORTS_WAITING_MAX) return
    return this.#holdWhile(new Promise<void>(resolve => (this.#reportDone = resolve)))
  }

  async #record(message: ReportMessage, node: string): Promise<void> {
    const { facts, faults, feed, counters, logger } = this.#host
    try {
      await facts.report(this, reportInput(message, node))
      faults.hit('central.after-report')
    } catch (thrown) {
      // The agent resends a report that is not acknowledged.
      logger.warn({ err: thrown, node, seq: message.seq }, 'could not record a report')
      if (isKonorError(thrown, 'KONOR_ENGINE_NO_LEADER')) this.refuse(thrown.code, thrown.message)
      return
    }
    counters.reports++
    if (this.#isEnded) return
    this.send({ t: 'recorded', seq: message.seq })
    feed.reported(
      this,
      message.groups.map(({ group }) => group),
    )
  }

  #fetch(message: FetchMessage): void {
    const { feed, chunks } = this.#host
    // Responses already bound fetches. A rate limit would only slow a legitimate transfer.
    this.#messages--
    if (!feed.names(this, message.digest)) {
      this.#messages++
      return this.#refuseFetch(message, 'KONOR_LINK_BLOB_REFUSED', 'this node may not download the blob')
    }
    if (this.#fetches >= LINK_FETCHES_MAX)
      return this.#refuseFetch(message, 'KONOR_LINK_BLOB_BUSY', 'too many concurrent downloads')
    this.#fetches++
    chunks
      .serve(this.link, message)
      .catch((thrown: unknown) => this.#fail(thrown))
      .finally(() => this.#fetches--)
  }

  #sendValueKeys(message: ValueKeysRequest, node: string): void {
    const { leader, hooks } = this.#host
    const { seals } = hooks
    const keys = seals === undefined ? [] : valueKeysFor(leader.view, seals, node, message)
    this.send({ t: 'value-keys', keys })
  }

  #refuseFetch({ digest }: FetchMessage, code: ErrorCode, message: string): void {
    this.#host.counters.refused++
    this.send({ t: 'refused', code, message, final: false, about: digest })
  }

  #refuseUnknown(): void {
    this.refuse('KONOR_ENGINE_UNKNOWN_IDENTITY', 'no node has this key: join with a token first')
  }

  /** Returns the node that owns this link's key. */
  #identity(): string | undefined {
    const record = this.#host.leader.view.get(identityAddress(this.key))
    return record === undefined ? undefined : contextOf(record).node
  }

  async #holdWhile(work: Promise<void>): Promise<void> {
    this.isHeld = true
    try {
      await work
    } catch (thrown) {
      this.#fail(thrown)
    } finally {
      this.isHeld = false
      this.lastSeenAtMs = this.#host.time.nowMs()
      this.waitsSinceMs = this.lastSeenAtMs
    }
  }

  #fail(thrown: unknown): void {
    if (isKonorError(thrown)) return this.refuse(thrown.code, thrown.message)
    this.#host.logger.error({ err: thrown, node: this.node }, 'could not handle a message from an agent')
    this.refuse('KONOR_LINK_HANDLER', 'the message could not be handled')
  }

  /**
   * Sends a message that the agent waits for and never requests again. Closes the link if the buffer is full, so that
   * the agent reconnects.
   */
  #sendOrClose(message: CentralMessage): void {
    if (this.link.send(encodeCentralMessage(message))) return
    this.link.close(new KonorError('KONOR_LINK_BUSY', `cannot send ${message.t}: send buffer full`))
  }

  /**
   * Sends a small message, best effort. A full queue means that the peer is not reading, and it will repeat its
   * request.
   */
  send(message: CentralMessage): void {
    this.link.send(encodeCentralMessage(message))
  }
}

/** Returns the host of `host:port`. Attempts are counted per host. */
function hostOf(address: string): string {
  const colon = address.lastIndexOf(':')
  return colon < 0 ? address : address.slice(0, colon)
}

/**
 * Returns the requested value keys that the node may have: those of ConfigSets that its group layers, or used to layer,
 * on this node, and those of the maps that are merged from them.
 */
function valueKeysFor(
  view: StateView,
  seals: Seals,
  node: string,
  { group, ids }: { readonly group: string; readonly ids: readonly string[] },
): readonly ValueKey[] {
  const context = groupsOf(view, node).includes(group) ? groupNamed(view, group) : undefined
  if (context === undefined) return []
  const wanted = new Set(ids)
  return [...layeredBy(context, tokenLabelsOf(view, node))]
    .flatMap(path => seals.keysOf(path))
    .filter(({ id }) => wanted.has(id))
    .map(({ id, key }) => ({ id, key }))
}

/** Includes all retained revisions, because an agent can fall back to any of them. */
function layeredBy(group: GroupContext, bound: NodeLabels | undefined): ReadonlySet<string> {
  const { committed, previous, candidate, revisions } = group
  const contents = [group, committed, previous, candidate, ...revisions].filter(one => one !== null)
  return new Set(
    contents.flatMap(one => {
      const paths = pathsFor(one, trustedLabels(one.layering, bound))
      return one.layering?.merge === 'deep' ? scopesOf(paths) : paths
    }),
  )
}
