import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Random } from '../../../lib/ports/random.ts'
import type { Keyring } from './keyring.ts'
import { packetKeyOf, sealPacket } from './packet-cipher.ts'
import { createSessionKey, PairKeys, SESSION_KEY_BYTES, type SessionKey, cachedKey } from './session-keys.ts'
import { COUNTER_MAX, KEY_ID_BYTES, SESSION_BYTES, WIRE_VERSION } from './wire-limits.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'

/** Flag: the body starts with the 4-byte digest of the sender's keyring. */
export const FLAG_KEYRING_DIGEST = 1
/** Flag: encrypted with the pair key of the two sessions, instead of a key that every member can derive. */
export const FLAG_PAIR_KEY = 2

/** Maximum cached pair keys. The oldest is evicted. */
const PAIRS_REMEMBERED_MAX = 1_024

/**
 * Encrypts this process's packets. The session ID and key are random per start and the counter never repeats, so no
 * nonce is reused under a key, regardless of clocks and disks.
 *
 * With one key, the header's key ID identifies the sender's keyring. During a rotation, the sender prefixes each body
 * with its keyring digest. Peers can thus track a rotation, with no overhead at other times.
 */
export class PacketSealer {
  readonly session: string
  readonly #sessionKey: SessionKey
  readonly #keyring: Keyring
  readonly #packetKeys = new Map<string, Uint8Array>()
  /**
   * Keyed by session and public key. Every stream with a member needs the same pair, and key agreement is expensive.
   */
  readonly #pairs = new Map<string, PairKeys>()
  #counter = 0

  constructor(keyring: Keyring, random: Random) {
    this.#keyring = keyring
    this.session = Buffer.from(random.bytes(SESSION_BYTES)).toString('hex')
    this.#sessionKey = createSessionKey(random.bytes(SESSION_KEY_BYTES))
  }

  /** The session's X25519 public key. */
  get publicKey(): Uint8Array {
    return this.#sessionKey.publicKey
  }

  get nextCounter(): number {
    return this.#counter + 1
  }

  /** Returns the pair keys for a verified session, or undefined for an invalid public key. */
  pairWith(peerSession: string, peerPublicKey: Uint8Array): PairKeys | undefined {
    const name = peerSession + Buffer.from(peerPublicKey).toString('latin1')
    const known = this.#pairs.get(name)
    if (known !== undefined) return known
    const shared = this.#sessionKey.agree(peerPublicKey)
    if (shared === undefined) return undefined
    const pair = new PairKeys(shared, this.session, peerSession)
    setNewest(this.#pairs, name, pair, PAIRS_REMEMBERED_MAX)
    return pair
  }

  /** Current size of the body prefix. */
  get prefixBytes(): number {
    return this.#keyring.state.keyIds.length > 1 ? KEY_ID_BYTES : 0
  }

  /**
   * Encrypts a packet under the primary key, combined with the pair key if the receiver is known. Throws
   * `KONOR_GOSSIP_SESSION_EXHAUSTED` after 2^48 packets.
   */
  seal(body: Uint8Array, context: Uint8Array, pair?: PairKeys): Uint8Array {
    if (this.#counter >= COUNTER_MAX)
      throw new KonorError('KONOR_GOSSIP_SESSION_EXHAUSTED', 'this session has no counters left: restart')
    const { primary, digest } = this.#keyring.state
    const prefixed = this.prefixBytes > 0
    const header = {
      version: WIRE_VERSION,
      flags: (prefixed ? FLAG_KEYRING_DIGEST : 0) | (pair === undefined ? 0 : FLAG_PAIR_KEY),
      keyId: primary,
      session: this.session,
      counter: ++this.#counter,
    }
    const whole = prefixed ? Buffer.concat([Buffer.from(digest, 'hex'), body]) : body
    return sealPacket(this.#packetKey(primary, pair), header, context, whole)
  }

  #packetKey(keyId: string, pair: PairKeys | undefined): Uint8Array {
    const groupKey = this.#keyring.find(keyId)
    if (groupKey === undefined) throw new Error('A keyring must contain its primary key.')
    if (pair !== undefined) return pair.outgoing(keyId, groupKey)
    return cachedKey(this.#packetKeys, keyId, () => packetKeyOf(groupKey, this.session))
  }
}
