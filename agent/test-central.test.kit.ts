import { encodeCanonical } from '../actors/domain/canonical/encode-canonical.ts'
import type { CborValue } from '../actors/domain/canonical/cbor-value.ts'
import { type Digest, digestOfBytes } from '../actors/domain/canonical/digest.ts'
import type { Candidate, DesiredState } from '../actors/domain/desired-state.ts'
import type { GroupReport } from '../actors/domain/report.ts'
import type { Generation } from '../actors/domain/revision.ts'
import { encodeToken } from '../actors/domain/token.ts'
import { createCommittedSigner } from '../runtime/network/links/committed-proof.ts'
import { createBlobServer } from '../runtime/network/links/blob-transfer.ts'
import { type BundleDelta, encodeSteps } from '../runtime/network/links/bundle-delta.ts'
import { decodeAgentMessage, encodeCentralMessage } from '../runtime/network/links/link-codec.ts'
import type { Link, LinkServer, LinkTransport } from '../runtime/network/links/link.ts'
import type { AgentMessage, CentralMessage, GossipInvitation } from '../runtime/network/links/protocol.ts'
import { keyPairOfSeed } from './store/node-keys.ts'

/** A fake central for an agent's link. It makes no decisions and sends the desired state that the test sets. */
export class TestCentral {
  readonly #keyPair = keyPairOfSeed(new Uint8Array(32).fill(3))
  readonly #sign = createCommittedSigner(this.#keyPair.secretKey)
  readonly #blobs = new Map<Digest, Uint8Array>()
  readonly #blobServer = createBlobServer({
    getBlob: async digest => this.#blobs.get(digest),
    onError: () => {},
  })
  readonly #links = new Set<Link>()
  readonly #desires = new Map<string, DesiredState>()
  #server: LinkServer | undefined
  address = ''
  timeline = 1
  epoch = 1
  /** Redeemed tokens, with the redeeming key and node name. */
  readonly redeemed: { token: string; key: string; name: string }[] = []
  readonly received: AgentMessage[] = []
  readonly reports = new Map<string, GroupReport>()
  readonly seqs: number[] = []
  groups: string[] = []
  /** If set, welcomes include this invitation. `invite` also sends it to connected agents. */
  gossip: GossipInvitation | undefined
  bundleKeys: { group: string; key: Uint8Array }[] | undefined
  /** The labels of the last `hello`. */
  labels: Readonly<Record<string, string>> = {}
  /** If set, `hello` is permanently rejected with this code. */
  expels: string | undefined
  /** If set, tokens are rejected with this code. */
  refuse: string | undefined
  /** While false, `redeem` gets no response, as if the response were lost. */
  answersRedeem = true
  records = true
  /** While true, pings get no response. */
  isSilent = false
  heartbeatMs = 1_000
  /** The highest report sequence number, which is sent in the welcome. */
  reportSeq: number | undefined

  async listen(transport: LinkTransport, address = '127.0.0.1:0'): Promise<void> {
    this.#server = await transport.listen({
      address,
      keyPair: this.#keyPair,
      connectionsMax: 16,
      handshakeTimeoutMs: 10_000,
      onLink: link => {
        this.#links.add(link)
        void link.closed.then(() => this.#links.delete(link))
        return { onMessage: bytes => this.#onMessage(link, bytes) }
      },
    })
    this.address = this.#server.address
  }

  /** The number of open agent links. */
  get links(): number {
    return this.#links.size
  }

  token(group: string, id = `token-of-${group}`, cluster = 'c1'): string {
    const key = this.#keyPair.publicKey
    return encodeToken({ address: this.address, cluster, key, group, id, secret: `secret of ${id}` })
  }

  /** Stores a bundle, which may be invalid, and returns it as a revision. */
  generation(revision: number, entries: CborValue): Generation {
    const bytes = encodeCanonical(entries)
    const digest = digestOfBytes(bytes)
    this.#blobs.set(digest, bytes)
    return { revision, digest, sizeBytes: bytes.length }
  }

  delta({ digest: base }: Generation, { digest: target }: Generation): BundleDelta {
    const [before, after] = [this.#blobs.get(base), this.#blobs.get(target)]
    const steps = before && after && encodeSteps(before, after)
    if (steps === undefined) throw new Error('these bundles have no small delta')
    return { base, target, steps }
  }

  candidate(of: Generation, activate: boolean): Candidate {
    return { ...of, activate, prepareTimeoutMs: 20_000, applyTimeoutMs: 20_000 }
  }

  desire(group: string, fields: Partial<DesiredState>, deltas: readonly BundleDelta[] = []): void {
    const order = { timeline: this.timeline, epoch: this.epoch }
    const nothing = { committed: null, candidate: null, retry: 0, removed: false }
    const desire = { group, ...order, ...nothing, ...fields }
    this.#desires.set(group, desire)
    for (const link of this.#links) this.#sendDesiredState(link, desire, deltas)
  }

  /** Updates the invitation. Connected agents receive it now, and others with their next welcome. */
  invite(gossip: GossipInvitation): void {
    this.gossip = gossip
    for (const link of this.#links) this.#send(link, { t: 'gossip', gossip })
  }

  sendCentrals(...addresses: readonly string[]): void {
    for (const link of this.#links) this.#send(link, { t: 'centrals', addresses })
  }

  cut(): void {
    for (const link of this.#links) link.close()
  }

  async close(): Promise<void> {
    await this.#server?.close()
  }

  async #onMessage(link: Link, bytes: Uint8Array): Promise<void> {
    const message = decodeAgentMessage(bytes)
    if (message === undefined) return
    this.received.push(message)
    switch (message.t) {
      case 'redeem': {
        const { token, name } = message
        if (this.refuse !== undefined) {
          const refusal = { code: this.refuse, message: 'not with me', final: false, about: token } as const
          return this.#send(link, { t: 'refused', ...refusal })
        }
        const group = token.replace('token-of-', '').split('-')[0] ?? ''
        this.redeemed.push({ token, name, key: Buffer.from(link.remotePublicKey).toString('hex') })
        if (!this.groups.includes(group)) this.groups.push(group)
        if (this.answersRedeem) this.#send(link, { t: 'redeemed', token, group, name })
        return
      }
      case 'hello': {
        this.labels = message.labels
        const { timeline, epoch, groups, gossip, bundleKeys, expels, reportSeq } = this
        if (expels !== undefined) {
          const refusal = { code: expels, message: 'unknown here', final: true } as const
          return this.#send(link, { t: 'refused', ...refusal })
        }
        const order = { timeline, epoch }
        this.#send(link, {
          t: 'welcome',
          protocol: 1,
          node: message.name,
          ...order,
          groups,
          heartbeatMs: this.heartbeatMs,
          ...(reportSeq === undefined ? {} : { reportSeq }),
          ...(gossip === undefined ? {} : { gossip }),
          ...(bundleKeys === undefined ? {} : { bundleKeys }),
        })
        for (const desire of this.#desires.values())
          if (groups.includes(desire.group)) this.#sendDesiredState(link, desire)
        return
      }
      case 'report':
        this.seqs.push(message.seq)
        for (const report of message.groups) this.reports.set(report.group, report)
        if (this.records) this.#send(link, { t: 'recorded', seq: message.seq })
        return
      case 'fetch':
        return this.#blobServer.serve(link, message)
      case 'ping':
        return this.isSilent ? undefined : this.#send(link, { t: 'pong', n: message.n })
      default:
    }
  }

  #sendDesiredState(link: Link, desire: DesiredState, deltas: readonly BundleDelta[] = []): void {
    const message = { t: 'desire', desire, ...(deltas.length > 0 && { deltas }) } as const
    const { group, timeline, epoch, committed } = desire
    if (committed === null) return this.#send(link, message)
    const { revision, digest, sizeBytes } = committed
    const statement = { cluster: 'c1', group, timeline, epoch, revision, digest, sizeBytes }
    this.#send(link, { ...message, proof: this.#sign(statement) })
  }

  #send(link: Link, message: CentralMessage): void {
    link.send(encodeCentralMessage(message))
  }
}
