import type { DetailedPeerCertificate } from 'node:tls'
import type { CancelTimer, Clock } from '../../lib/ports/clock.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { type Validity, validityOf } from '../../lib/ports/node/certificate-validity.ts'
import { connectNats } from './connect-nats.ts'
import type { NatsAddress } from './nats-address.ts'
import { lastGood, natsFileReaders } from './nats-files.ts'

const POLL_INTERVAL_MS = 300_000

export interface NatsCertificate extends Validity {
  readonly of: 'nats-client' | 'nats-server' | 'nats-ca'
  /** The server that presented it, as `host:port`. */
  readonly server?: string
}

/**
 * Tracks the certificates that the next connection to NATS needs. It connects to each server, because the journal's
 * connection shows only one server, and outlasts both the renewal and the expiry of its certificate.
 */
export class NatsCertificates {
  readonly #address: NatsAddress
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #identity: (() => { readonly cert: string }) | undefined
  /** A server that fails keeps its last certificates, because their expiry can be the cause. */
  readonly #presented = new Map<string, readonly NatsCertificate[]>()
  #hasPolled = false
  #isStopped = false
  #cancel: CancelTimer = () => {}

  constructor(address: NatsAddress, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    const { identity } = natsFileReaders(address)
    this.#address = address
    this.#clock = clock
    this.#logger = logger
    this.#identity = identity && lastGood(identity)
    void this.#poll()
  }

  /** Returns undefined until the first poll has ended. */
  list(): readonly NatsCertificate[] | undefined {
    if (!this.#hasPolled) return undefined
    const presented = this.#address.servers.flatMap(server => this.#presented.get(server) ?? [])
    const own = this.#identity?.().cert
    return own === undefined ? presented : [{ of: 'nats-client', ...validityOf(own) }, ...presented]
  }

  stop(): void {
    this.#isStopped = true
    this.#cancel()
  }

  async #poll(): Promise<void> {
    await Promise.all(this.#address.servers.map(server => this.#fetch(server)))
    this.#hasPolled = true
    if (!this.#isStopped) this.#cancel = this.#clock.startTimer(POLL_INTERVAL_MS, () => void this.#poll())
  }

  async #fetch(server: string): Promise<void> {
    const record = (leaf: DetailedPeerCertificate): void => {
      // The chain has just been verified, so it does not depend on an issuer that has expired.
      const issuers = issuersOf(leaf).filter(({ untilMs }) => untilMs > this.#clock.wallMs())
      this.#presented.set(server, [
        { of: 'nats-server', server, ...validityOf(leaf.raw) },
        ...issuers.map(issuer => ({ of: 'nats-ca' as const, server, ...issuer })),
      ])
    }
    try {
      const connection = await connectNats(
        { ...this.#address, servers: [server] },
        'konor certificate check',
        record,
      )
      await connection.close()
    } catch (err) {
      this.#logger.debug({ err, server }, 'cannot check the certificate of a NATS server')
      // The handshake reveals no expired certificate, so this moment has to serve as its end.
      const { code } = Object((err as Error).cause) as NodeJS.ErrnoException
      const nowMs = this.#clock.wallMs()
      if (code === 'CERT_HAS_EXPIRED' && !this.#presented.has(server))
        this.#presented.set(server, [{ of: 'nats-server', server, fromMs: nowMs, untilMs: nowMs }])
    }
  }
}

/** A root is its own issuer, and an incomplete chain ends without one. */
function issuersOf(leaf: DetailedPeerCertificate): readonly Validity[] {
  const chain = new Set([leaf])
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate)
  return [...chain].slice(1).map(({ raw }) => validityOf(raw))
}
