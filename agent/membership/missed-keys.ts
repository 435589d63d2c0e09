import { isLive } from '../../runtime/network/gossip/core/member-record.ts'
import type { ParcelAnswer } from '../../runtime/network/gossip/wire/parcel-packets.ts'
import { PARCEL_LABEL_BYTES } from '../../runtime/network/gossip/wire/wire-limits.ts'
import { isLaterIssue, openKeyParcel, parcelLabelOf } from '../../runtime/network/links/key-parcel.ts'
import type { GossipInvitation } from '../../runtime/network/links/protocol.ts'
import { type Backoff, backoffMs } from '../../runtime/lib/ports/backoff.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { GossipHost } from './gossip-host.ts'
import type { Membership } from './membership.ts'

/** While central is away: before the first round of questions, and between the later ones. */
export const PARCEL_ROUNDS: Backoff = { minMs: 1_000, maxMs: 30_000 }
/** Rounds without a member before the log says why: members need a moment to meet. */
const ROUNDS_UNTOLD = 2

export interface MissedKeysOptions {
  readonly membership: Pick<Membership, 'host' | 'invitation' | 'knownAddresses' | 'invited' | 'onHost'>
  readonly clock: Clock
  readonly logger: Logger
}

const OBSTACLES = {
  silence:
    'no gossip member responds at the known addresses. The members are down, ' +
    'have moved or run an older version, or UDP is blocked. Serving stored revisions until central or a member is reachable',
  'other-key':
    'this node is locked out of gossip: members use a different key and have no key envelope for this node. ' +
    'The node was removed, or central issued no envelope. Serving stored revisions until central sends the key',
} as const

/**
 * Gets gossip keys that were rotated while this node was away, without central: it asks the members that it knows and
 * does not meet for the parcel that central left with them. It also hands out the parcels of other nodes.
 */
export class MissedKeys {
  readonly #options: MissedKeysOptions
  #cancel: CancelTimer | undefined
  #isOver = false
  #rounds = 0
  /** The addresses that were asked last, and the key that each has answered to use. */
  #asked = new Map<string, string | undefined>()
  readonly #logged = new Set<keyof typeof OBSTACLES>()

  constructor(options: MissedKeysOptions) {
    this.#options = options
    const { membership } = options
    membership.onHost(host =>
      host.keepParcels({
        find: label => membership.invitation?.post?.parcels.find(one => isEqual(one.label, label))?.bytes,
        onAnswer: (answer, from) => this.#take(answer, from),
      }),
    )
  }

  /** The link to central is down, or was not there yet. */
  linkDown(): void {
    if (this.#cancel === undefined && !this.#isOver) this.#askLater()
  }

  linkUp(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#rounds = 0
    this.#asked.clear()
    this.#logged.clear()
  }

  stop(): void {
    this.#isOver = true
    this.linkUp()
  }

  #askLater(): void {
    this.#cancel = this.#options.clock.startTimer(backoffMs(PARCEL_ROUNDS, ++this.#rounds, 1), () => {
      this.#ask()
      this.#askLater()
    })
  }

  /** Also when it meets some: nodes that were away together share the old key, and meet only one another. */
  #ask(): void {
    const { host, invitation, knownAddresses } = this.#options.membership
    if (host === undefined) return
    if (this.#rounds > ROUNDS_UNTOLD) this.#tellObstacle(host)
    const met = new Set([...host.member.records()].filter(isLive).map(({ address }) => address))
    const unmet = knownAddresses.filter(address => address !== host.address && !met.has(address))
    this.#asked = new Map(unmet.map(address => [address, undefined]))
    for (const address of unmet) host.askForParcel(address, labelOf(invitation))
  }

  #take({ label, keyId, bytes }: ParcelAnswer, from: string): void {
    const { membership, logger } = this.#options
    const { invitation } = membership
    if (this.#cancel === undefined || invitation === null || !isEqual(label, labelOf(invitation))) return
    if (this.#asked.has(from)) this.#asked.set(from, keyId)
    const { post } = invitation
    const opened = post && openKeyParcel(post.key, bytes)
    // Only forward: an old parcel may hold a key that a removed node knows.
    if (post === undefined || opened === undefined || !isLaterIssue(opened.issue, post.issue)) return
    logger.info({ from }, 'received gossip keys from a member that this node missed while offline')
    membership.invited({ ...invitation, keys: opened.keys, post: { ...post, issue: opened.issue } })
    this.#asked.clear()
  }

  /** Each obstacle once for one absence of central. */
  #tellObstacle({ keyring, member }: GossipHost): void {
    if (member.liveCount > 1 || this.#asked.size === 0) return
    const answers = [...this.#asked].filter(([, keyId]) => keyId !== undefined)
    const strangers = answers.filter(([, keyId]) => keyId !== keyring.state.primary)
    if (answers.length > strangers.length) return
    const obstacle = strangers.length > 0 ? 'other-key' : 'silence'
    if (this.#logged.has(obstacle)) return
    this.#logged.add(obstacle)
    const members = (strangers.length > 0 ? strangers : [...this.#asked]).map(([address]) => address)
    this.#options.logger.warn({ reason: obstacle, members }, OBSTACLES[obstacle])
  }
}

/** A node that an older central invited has no parcels; it asks all the same, to learn which key members use. */
function labelOf(invitation: GossipInvitation | null): Uint8Array {
  const key = invitation?.post?.key
  return key === undefined ? new Uint8Array(PARCEL_LABEL_BYTES) : parcelLabelOf(key)
}

function isEqual(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.compare(one, other) === 0
}
