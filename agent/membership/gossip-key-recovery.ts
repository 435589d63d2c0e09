import { isLive } from '../../runtime/network/gossip/core/member-record.ts'
import type { EnvelopeResponse } from '../../runtime/network/gossip/wire/envelope-packets.ts'
import { KEY_ENVELOPE_LABEL_BYTES } from '../../runtime/network/gossip/wire/wire-limits.ts'
import { isLaterIssue, openKeyEnvelope, envelopeLabelOf } from '../../runtime/network/links/key-envelope.ts'
import type { GossipInvitation } from '../../runtime/network/links/protocol.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/io/backoff.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { GossipHost } from './gossip-host.ts'
import type { Membership } from './membership.ts'

/** Backoff between rounds of key envelope requests while central is unreachable. */
export const ENVELOPE_BACKOFF: Backoff = { minMs: 1_000, maxMs: 30_000 }
/** Rounds without a member before the reason is logged. Members need a moment to find each other. */
const ROUNDS_BEFORE_WARNING = 2

export interface GossipKeyRecoveryOptions {
  readonly membership: Pick<Membership, 'host' | 'invitation' | 'knownAddresses' | 'invited' | 'onHost'>
  readonly clock: Clock
  readonly logger: Logger
}

const BLOCKERS = {
  silence:
    'no gossip member responds at the known addresses. The members are down, ' +
    'have moved or run an older version, or UDP is blocked. Serving stored revisions until central or a member is reachable',
  'other-key':
    'this node is locked out of gossip: members use a different key and have no key envelope for this node. ' +
    'The node was removed, or central issued no envelope. Serving stored revisions until central sends the key',
} as const

/**
 * Recovers gossip keys that were rotated while this node was offline, without central. It requests its key envelope,
 * which central left with the members, from each known member that it cannot gossip with. It also serves the envelopes
 * of other nodes.
 */
export class GossipKeyRecovery {
  readonly #options: GossipKeyRecoveryOptions
  #cancel: CancelTimer | undefined
  #isStopped = false
  #rounds = 0
  /** The addresses of the last round, with the key ID that each reported using. */
  #asked = new Map<string, string | undefined>()
  readonly #logged = new Set<keyof typeof BLOCKERS>()

  constructor(options: GossipKeyRecoveryOptions) {
    this.#options = options
    const { membership } = options
    membership.onHost(host =>
      host.serveEnvelopes({
        find: label => membership.invitation?.post?.parcels.find(one => isEqual(one.label, label))?.bytes,
        onAnswer: (answer, from) => this.#onResponse(answer, from),
      }),
    )
  }

  /** Called when the link to central is down or not yet established. */
  linkDown(): void {
    if (this.#cancel === undefined && !this.#isStopped) this.#scheduleRound()
  }

  linkUp(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#rounds = 0
    this.#asked.clear()
    this.#logged.clear()
  }

  stop(): void {
    this.#isStopped = true
    this.linkUp()
  }

  #scheduleRound(): void {
    this.#cancel = this.#options.clock.startTimer(backoffMs(ENVELOPE_BACKOFF, ++this.#rounds, 1), () => {
      this.#requestEnvelopes()
      this.#scheduleRound()
    })
  }

  /**
   * Runs even if some members are reachable, because nodes that were offline together share the old key and see only
   * each other.
   */
  #requestEnvelopes(): void {
    const { host, invitation, knownAddresses } = this.#options.membership
    if (host === undefined) return
    if (this.#rounds > ROUNDS_BEFORE_WARNING) this.#logBlocker(host)
    const liveAddresses = new Set([...host.member.records()].filter(isLive).map(({ address }) => address))
    const unmet = knownAddresses.filter(address => address !== host.address && !liveAddresses.has(address))
    this.#asked = new Map(unmet.map(address => [address, undefined]))
    for (const address of unmet) host.requestEnvelope(address, labelOf(invitation))
  }

  #onResponse({ label, keyId, bytes }: EnvelopeResponse, from: string): void {
    const { membership, logger } = this.#options
    const { invitation } = membership
    if (this.#cancel === undefined || invitation === null || !isEqual(label, labelOf(invitation))) return
    if (this.#asked.has(from)) this.#asked.set(from, keyId)
    const { post } = invitation
    const opened = post && openKeyEnvelope(post.key, bytes)
    // Accept only later keys. An old envelope may contain a key that a removed node knows.
    if (post === undefined || opened === undefined || !isLaterIssue(opened.issue, post.issue)) return
    logger.info({ from }, 'received gossip keys from a member that this node missed while offline')
    membership.invited({ ...invitation, keys: opened.keys, post: { ...post, issue: opened.issue } })
    this.#asked.clear()
  }

  /** Logs each blocker once per outage of central. */
  #logBlocker({ keyring, member }: GossipHost): void {
    if (member.liveCount > 1 || this.#asked.size === 0) return
    const answers = [...this.#asked].filter(([, keyId]) => keyId !== undefined)
    const withOtherKey = answers.filter(([, keyId]) => keyId !== keyring.state.primary)
    if (answers.length > withOtherKey.length) return
    const blocker = withOtherKey.length > 0 ? 'other-key' : 'silence'
    if (this.#logged.has(blocker)) return
    this.#logged.add(blocker)
    const members = (withOtherKey.length > 0 ? withOtherKey : [...this.#asked]).map(([address]) => address)
    this.#options.logger.warn({ reason: blocker, members }, BLOCKERS[blocker])
  }
}

/** A stored invitation may have no envelopes. The node still sends requests, to learn which key the members use. */
function labelOf(invitation: GossipInvitation | null): Uint8Array {
  const key = invitation?.post?.key
  return key === undefined ? new Uint8Array(KEY_ENVELOPE_LABEL_BYTES) : envelopeLabelOf(key)
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0
}
