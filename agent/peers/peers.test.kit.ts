import type { ExecutionContext } from 'ava'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import {
  type CommittedStatement,
  createCommittedSigner,
} from '../../runtime/network/links/committed-proof.ts'
import { noFaults } from '../../runtime/lib/ports/fault-points.ts'
import { silentLogger } from '../../runtime/lib/ports/logger.ts'
import { nodeDisk } from '../../runtime/lib/ports/node/node-disk.ts'
import { SeededRandom } from '../../runtime/lib/ports/seeded-random.ts'
import { VirtualClock } from '../../runtime/lib/ports/virtual-clock.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { createBundleSource } from '../groups/bundle-source.ts'
import { GroupHost } from '../groups/group-host.ts'
import { type AgentStore, openAgentStore } from '../store/agent-store.ts'
import { type CommittedProof, emptyRecord } from '../store/group-record.ts'
import { keyPairOfSeed } from '../store/node-keys.ts'
import { PeerSync } from './peer-sync.ts'
import { PEER_REQUEST } from './peer-messages.ts'

const CENTRAL = keyPairOfSeed(new Uint8Array(32).fill(3))
const STRANGER = keyPairOfSeed(new Uint8Array(32).fill(4))
export const keyOf = (group: string): Uint8Array => new SeededRandom(`key of ${group}`).bytes(32)

/** A bundle and its signed revision. */
export interface Signed {
  readonly generation: Generation
  readonly bytes: Uint8Array
  readonly proof: CommittedProof
}

/** Signs a revision with central's key. `more` overrides fields of the statement. */
export function signed(revision: number, entries: CborValue, more: Partial<CommittedStatement> = {}): Signed {
  return signedWith(CENTRAL.secretKey, revision, entries, more)
}

/** Like `signed`, with another cluster's key. */
export function forged(revision: number, entries: CborValue): Signed {
  return signedWith(STRANGER.secretKey, revision, entries, {})
}

function signedWith(
  secretKey: Uint8Array,
  revision: number,
  entries: CborValue,
  more: Partial<CommittedStatement>,
): Signed {
  const bytes = encodeCanonical(entries)
  const generation = { revision, digest: digestOfBytes(bytes), sizeBytes: bytes.length }
  const statement = { cluster: 'c1', group: 'web', timeline: 1, epoch: 1, ...generation, ...more }
  const signature = createCommittedSigner(secretKey)(statement)
  const { timeline, epoch, digest, sizeBytes } = statement
  return { generation, bytes, proof: { timeline, epoch, revision, digest, sizeBytes, signature } }
}

type PeerHandler = (payload: Uint8Array) => AsyncIterable<Uint8Array>

/** An in-memory network of nodes and other members, on virtual time. The disks are real. */
export class PeerWorld {
  readonly clock = new VirtualClock()
  readonly random = new SeededRandom('peers')
  readonly asked: string[] = []
  readonly #t: ExecutionContext
  readonly #answers = new Map<string, PeerHandler>()

  constructor(t: ExecutionContext) {
    this.#t = t
  }

  async node(name: string, groups: readonly string[] = ['web']): Promise<PeerNode> {
    const { random } = this
    const store = await openAgentStore({ disk: nodeDisk, dataDir: tempDir(this.#t), random })
    const cluster = { id: 'c1', address: '', key: CENTRAL.publicKey, bundleKey: null }
    const bundleKeys = groups.map(group => ({ group, key: keyOf(group) }))
    const records = groups.map(group => emptyRecord(group))
    await store.update(state => ({ ...state, cluster, bundleKeys, groups: records, name }))
    const node = new PeerNode(store, name, this)
    this.#answers.set(name, payload => node.peers.answer(payload))
    await node.groups.start()
    this.#t.teardown(async () => {
      node.peers.stop()
      await node.groups.stop()
    })
    return node
  }

  /** Adds a peer with scripted responses. */
  addFakePeer(name: string, answer: PeerHandler): void {
    this.#answers.set(name, answer)
  }

  peersOf(asker: string): readonly string[] {
    return [...this.#answers.keys()].filter(name => name !== asker)
  }

  request(to: string, name: string, payload: Uint8Array): AsyncIterable<Uint8Array> {
    if (name !== PEER_REQUEST) throw new Error(`no agent serves ${name}`)
    this.asked.push(to)
    return this.#answers.get(to)?.(payload) ?? nothing()
  }

  /** Advances virtual time until the condition holds. Disk I/O takes real time. */
  until(what: string, condition: () => boolean): Promise<unknown> {
    return pollUntil(what, () => {
      this.clock.advanceBy(5_000)
      return condition()
    })
  }
}

export async function* nothing(): AsyncGenerator<Uint8Array> {}

/** An agent without links or sockets. The test acts as central. */
class PeerNode {
  readonly groups: GroupHost
  readonly peers: PeerSync
  readonly store: AgentStore
  /** The bundles that central supplies while it is reachable. */
  readonly fromCentral = new Map<Digest, Uint8Array>()
  #waiting: (() => void)[] = []

  constructor(store: AgentStore, name: string, world: PeerWorld) {
    const { clock, random } = world
    const common = { store, clock, random, logger: silentLogger, faults: noFaults }
    this.store = store
    const bundles = createBundleSource({
      ...common,
      fetchBundle: (group, generation) =>
        this.peers.fetch({ group, generation }, this.#fromCentral(generation), () => {}),
    })
    const groups = new GroupHost({ ...common, bundles, name, onReport: () => {} })
    this.groups = groups
    this.peers = new PeerSync({
      ...common,
      network: { peersOf: () => world.peersOf(name), request: (...args) => world.request(...args) },
      groupKeys: () => store.state.bundleKeys.filter(({ group }) => groups.isMember(group)),
      proofOf: group => groups.proofOf(group),
      take: (group, proof) => groups.peerCommitted(group, proof),
      readBundle: digest => store.generations.get(digest),
    })
  }

  revision(group = 'web'): number | undefined {
    return this.groups.state(group)?.revision
  }

  get record() {
    return this.store.state.groups.find(({ group }) => group === 'web')
  }

  /** Connects to central, sends this revision as committed, and waits until the node serves it. */
  async receiveCommitted({ generation, bytes, proof }: Signed, group = 'web'): Promise<void> {
    this.fromCentral.set(generation.digest, bytes)
    await this.connect()
    const { timeline, epoch, signature } = proof
    const nothing = { candidate: null, retry: 0, removed: false }
    await this.groups.desired(
      { group, timeline, epoch, committed: generation, ...nothing },
      undefined,
      signature,
    )
    await pollUntil('it is served', () => this.revision(group) === generation.revision)
    await pollUntil('the proof is kept', () => this.groups.proofOf(group)?.epoch === epoch)
  }

  async connect(): Promise<void> {
    const { timeline, epoch, bundleKeys } = this.store.state
    await this.groups.welcomed({ timeline, epoch, groups: bundleKeys.map(({ group }) => group) })
    this.peers.linkUp()
    for (const wake of this.#waiting.splice(0)) wake()
  }

  disconnect(): void {
    this.groups.linkDown()
    this.peers.linkDown()
  }

  /** Waits, as a link does, until central is reachable and has the bundle. */
  async #fromCentral({ digest }: Generation): Promise<Uint8Array> {
    for (;;) {
      const bytes = this.fromCentral.get(digest)
      if (bytes !== undefined) return bytes
      await new Promise<void>(resolve => this.#waiting.push(resolve))
    }
  }
}
