import type { Digest } from '../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { Random } from '../../runtime/lib/ports/random.ts'
import { type CommittedProof, compareGenerations } from '../store/group-record.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import { requestBundle, requestProof, type PeerRequestOptions, type PeerNetwork } from './peer-client.ts'
import {
  PEER_POLL_DELAY_MS,
  PEER_POLL_INTERVAL_MS,
  PEER_POLL_JITTER,
  type GroupKey,
  PEERS_POLLED_MAX,
  PEERS_TRIED_MAX,
  REFUSAL_CODES_MAX,
  TRANSFERS_IN_MAX,
  WANTED_MAX,
} from './peer-messages.ts'
import { type PeerService, createPeerService } from './serve-peers.ts'

export interface PeerSyncOptions {
  readonly network: PeerNetwork
  /** Returns this node's groups and their keys. */
  readonly groupKeys: () => readonly GroupKey[]
  /** Returns the group's signed revision on disk. */
  readonly proofOf: (group: string) => CommittedProof | undefined
  /**
   * Applies a signed revision and returns whether the node adopts it. Rejects if the signature is invalid or it is too
   * old.
   */
  readonly take: (group: string, proof: CommittedProof) => Promise<boolean>
  readonly readBundle: (digest: Digest) => Promise<Uint8Array | undefined>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly askAfterMs?: number
  readonly askEveryMs?: number
}

interface Offer {
  readonly peer: string
  readonly proof: CommittedProof
}

/**
 * Fetches the committed revisions and missing bundles from group members while central is unreachable. It trusts
 * central's signature and the digest, never the peer. `answer` serves other peers, whether or not central is
 * reachable.
 */
export class PeerSync {
  readonly #options: PeerSyncOptions
  readonly #counters = new PeerCounters()
  readonly #service: PeerService
  readonly #wanted: WantedBundles
  /** Members that offered a signed revision for a bundle. They are tried first. */
  readonly #holders = new Map<Digest, readonly string[]>()
  /** Counts link outages, so that work from an earlier outage can detect that it is obsolete. */
  #outage = 0
  #isLinkDown = false
  #isDue = false
  #isStopped = false
  #cancel: CancelTimer = () => {}

  constructor(options: PeerSyncOptions) {
    this.#options = options
    this.#service = createPeerService(options)
    this.#wanted = new WantedBundles((wanted, shouldContinue) => this.#tryPeers(wanted, shouldContinue))
  }

  get stats(): PeerStats {
    return { ...this.#counters.counts, refused: { ...this.#counters.refused }, ...this.#service.stats }
  }

  /** Responds to a peer's request. */
  answer(payload: Uint8Array): AsyncIterable<Uint8Array> {
    return this.#service.answer(payload)
  }

  /** Called when the link to central is down or not yet established. */
  linkDown(): void {
    if (this.#isLinkDown || this.#isStopped) return
    this.#isLinkDown = true
    this.#outage++
    this.#scheduleRound(this.#options.askAfterMs ?? PEER_POLL_DELAY_MS)
  }

  linkUp(): void {
    if (this.#isDue)
      this.#options.logger.info({ ...this.stats }, 'central reachable again; peer activity during the outage')
    this.#isLinkDown = false
    this.#isDue = false
    this.#holders.clear()
    this.#cancel()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  /**
   * Returns a bundle from central or, during an outage, from a peer, whichever is first. The digest is verified, so
   * any peer will do. Calls `forget` when central's response is no longer needed.
   */
  async fetch(wanted: WantedBundle, central: Promise<Uint8Array>, forget: () => void): Promise<Uint8Array> {
    const first = this.#wanted.first(wanted, central)
    if (this.#isDue) this.#wanted.tryNew(this.#duringOutage())
    const { bytes, isFromPeer } = await first
    if (isFromPeer) {
      // It can now only be canceled.
      central.catch(() => undefined)
      forget()
    }
    return bytes
  }

  #scheduleRound(ms: number): void {
    const { clock, random } = this.#options
    this.#cancel()
    const delayMs = ms * (1 + PEER_POLL_JITTER * random.fraction())
    this.#cancel = clock.startTimer(delayMs, () => void this.#round())
  }

  /** Returns a predicate that is true until the link is up again. It stays false in later outages. */
  #duringOutage(): () => boolean {
    const absence = this.#outage
    return () => this.#isLinkDown && !this.#isStopped && this.#outage === absence
  }

  async #round(): Promise<void> {
    const shouldContinue = this.#duringOutage()
    if (!shouldContinue()) return
    this.#isDue = true
    this.#holders.clear()
    for (const groupKey of this.#options.groupKeys()) {
      if (!shouldContinue()) return
      await this.#pollGroup(groupKey, shouldContinue)
    }
    if (!shouldContinue()) return
    this.#wanted.tryAll(shouldContinue)
    this.#scheduleRound(this.#options.askEveryMs ?? PEER_POLL_INTERVAL_MS)
  }

  async #pollGroup(groupKey: GroupKey, shouldContinue: () => boolean): Promise<void> {
    const { network, random } = this.#options
    const peers = sample(network.peersOf(groupKey.key), PEERS_POLLED_MAX, random)
    const offers = await Promise.all(peers.map(peer => this.#pollPeer(groupKey, peer)))
    const newestFirst = offers.filter(offer => offer !== undefined).toSorted(byNewest)
    for (const { peer, proof } of newestFirst) {
      const { digest } = proof
      this.#holders.set(digest, [...(this.#holders.get(digest) ?? []), peer].slice(-PEERS_TRIED_MAX))
    }
    for (const offer of newestFirst) {
      if (!shouldContinue()) return
      // A valid offer supersedes older ones. An invalid offer discredits only its own peer.
      if (await this.#applyOffer(groupKey.group, offer)) return
    }
  }

  async #pollPeer(groupKey: GroupKey, peer: string): Promise<Offer | undefined> {
    this.#counters.counts.asked++
    try {
      const proof = await requestProof(this.#requestOptions(groupKey, peer))
      if (proof === undefined) return undefined
      this.#counters.counts.answered++
      return { peer, proof }
    } catch (error) {
      this.#refuse(error, groupKey.group, peer)
      return undefined
    }
  }

  /** Returns whether the signed revision was valid, even if it was not new. */
  async #applyOffer(group: string, { peer, proof }: Offer): Promise<boolean> {
    const { logger, take } = this.#options
    try {
      if (await take(group, proof)) {
        this.#counters.counts.taken++
        const { timeline, epoch, revision, digest } = proof
        const fields = { group, timeline, epoch, revision, digest, peer }
        logger.info(fields, 'central unreachable; using a signed revision from a peer')
      }
      return true
    } catch (error) {
      this.#refuse(error, group, peer)
      return false
    }
  }

  async #tryPeers(
    { group, generation }: WantedBundle,
    shouldContinue: () => boolean,
  ): Promise<Uint8Array | undefined> {
    const { network, random, groupKeys, logger } = this.#options
    const groupKey = groupKeys().find(one => one.group === group)
    if (groupKey === undefined) return undefined
    const { digest, revision } = generation
    const holders = this.#holders.get(digest) ?? []
    const others = sample(network.peersOf(groupKey.key), PEERS_TRIED_MAX, random)
    const peers = [...new Set([...sample(holders, PEERS_TRIED_MAX, random), ...others])]
    for (const peer of peers.slice(0, PEERS_TRIED_MAX)) {
      if (!shouldContinue()) return undefined
      try {
        const bytes = await requestBundle(this.#requestOptions(groupKey, peer), generation, shouldContinue)
        if (bytes === undefined) continue
        this.#counters.counts.fetched++
        logger.info({ group, revision, digest, peer }, 'received a bundle from a peer')
        return bytes
      } catch (error) {
        this.#refuse(error, group, peer)
      }
    }
    return undefined
  }

  #requestOptions(groupKey: GroupKey, peer: string): PeerRequestOptions {
    const { network, random } = this.#options
    return { network, random, peer, groupKey }
  }

  /** A broken, outdated or hostile peer costs only one attempt. An error without a code is a local bug. */
  #refuse(error: unknown, group: string, peer: string): void {
    const { logger } = this.#options
    const code = this.#counters.refuse(error)
    if (isKonorError(error)) logger.warn({ code, group, peer, reason: error.message }, 'cannot use a peer')
    else logger.error({ err: error, group, peer }, 'peer request failed')
  }
}

function byNewest({ proof: one }: Offer, { proof: other }: Offer): number {
  return compareGenerations(other, one) || other.epoch - one.epoch
}

/** Returns a uniform random sample of `count` items, in random order. */
function sample<T>(items: readonly T[], count: number, random: Random): T[] {
  const left = [...items]
  const drawn: T[] = []
  while (drawn.length < count && left.length > 0)
    drawn.push(...left.splice(Math.floor(random.fraction() * left.length), 1))
  return drawn
}

/** A bundle that this node is waiting for. */
export interface WantedBundle {
  readonly group: string
  readonly generation: Generation
}

interface Entry extends WantedBundle {
  readonly found: (bytes: Uint8Array) => void
  at: 'waiting' | 'running' | 'tried'
}

/**
 * Tries to fetch a bundle from peers. Returns undefined if none can supply it now. `shouldContinue` returns false once
 * it is no longer needed.
 */
type TryPeers = (wanted: WantedBundle, shouldContinue: () => boolean) => Promise<Uint8Array | undefined>

/** Bundles that were requested from central and have not arrived. During an outage, each round tries peers for them. */
class WantedBundles {
  readonly #tryPeers: TryPeers
  readonly #wanted = new Map<Digest, Entry>()
  #running = 0

  constructor(tryPeers: TryPeers) {
    this.#tryPeers = tryPeers
  }

  /** Races `central` against the peers. With `isFromPeer`, central's response is no longer needed. */
  first(
    wanted: WantedBundle,
    central: Promise<Uint8Array>,
  ): Promise<{ readonly bytes: Uint8Array; readonly isFromPeer: boolean }> {
    const { digest } = wanted.generation
    const fromCentral = central.then(bytes => ({ bytes, isFromPeer: false }))
    if (this.#wanted.size >= WANTED_MAX || this.#wanted.has(digest)) return fromCentral
    const fromPeer = new Promise<{ bytes: Uint8Array; isFromPeer: boolean }>(resolve => {
      const found = (bytes: Uint8Array): void => resolve({ bytes, isFromPeer: true })
      this.#wanted.set(digest, { ...wanted, found, at: 'waiting' })
    })
    return Promise.race([fromCentral, fromPeer]).finally(() => this.#wanted.delete(digest))
  }

  /** Starts a round that tries every bundle again. */
  tryAll(shouldContinue: () => boolean): void {
    for (const entry of this.#wanted.values()) if (entry.at === 'tried') entry.at = 'waiting'
    this.tryNew(shouldContinue)
  }

  /** Tries the bundles that this round has not tried yet, up to the concurrency limit. */
  tryNew(shouldContinue: () => boolean): void {
    for (const [digest, entry] of this.#wanted) {
      if (this.#running >= TRANSFERS_IN_MAX || !shouldContinue()) return
      if (entry.at === 'waiting') void this.#try(digest, entry, shouldContinue)
    }
  }

  async #try(digest: Digest, entry: Entry, shouldContinue: () => boolean): Promise<void> {
    entry.at = 'running'
    this.#running++
    const bytes = await this.#tryPeers(entry, () => shouldContinue() && this.#wanted.get(digest) === entry)
    this.#running--
    entry.at = 'tried'
    if (bytes !== undefined) entry.found(bytes)
    this.tryNew(shouldContinue)
  }
}

/** Counters of peer activity since the agent started. */
export interface PeerStats {
  /** Requests for a signed revision, and responses that contained one. */
  readonly asked: number
  readonly answered: number
  /** Signed revisions that this node adopted. */
  readonly taken: number
  /** Bundles received from peers. */
  readonly fetched: number
  /** Unusable responses and peers, by error code. */
  readonly refused: Readonly<Record<string, number>>
  readonly proofsServed: number
  readonly bundlesServed: number
}

class PeerCounters {
  readonly counts = { asked: 0, answered: 0, taken: 0, fetched: 0 }
  readonly refused: Record<string, number> = {}

  /** Counts an error and returns its code. */
  refuse(error: unknown): string {
    const code = isKonorError(error) ? error.code : 'other'
    const isFull = Object.keys(this.refused).length >= REFUSAL_CODES_MAX
    const name = Object.hasOwn(this.refused, code) || !isFull ? code : 'other'
    this.refused[name] = (this.refused[name] ?? 0) + 1
    return code
  }
}
