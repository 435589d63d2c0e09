// The client's own transport verifies an IP address as `localhost`, and reports no error of a reconnection. It has no
// option for either, so this file extends it. `package.json` pins the client's version.
import { checkServerIdentity, type DetailedPeerCertificate, type PeerCertificate } from 'node:tls'
import {
  AuthorizationError,
  type ConnectionOptions,
  type NatsConnection,
  UserAuthenticationExpiredError,
} from '@nats-io/transport-node'
import { NatsConnectionImpl, setTransportFactory } from '@nats-io/transport-node/lib/nats-base-client.js'
import { nodeResolveHost, NodeTransport } from '@nats-io/transport-node/lib/node_transport.js'

export interface TransportOptions extends ConnectionOptions {
  /** Reports a failed attempt. `refusal` is undefined unless TLS or authentication failed. */
  onFailure(server: string, refusal: string | undefined): void
  /** Reports a server's verified certificate, with its issuers. */
  onCertificate?: ((certificate: DetailedPeerCertificate) => void) | undefined
}

type Server = Parameters<NodeTransport['connect']>[0]

/** Like the client's `connect`. */
export function connectWithTransport(options: TransportOptions): Promise<NatsConnection> {
  setTransportFactory({ factory: () => new ReportingTransport(), dnsResolveFn: nodeResolveHost })
  return NatsConnectionImpl.connect(options)
}

/** One connection attempt. */
class ReportingTransport extends NodeTransport {
  #server: Server = { hostname: '', port: 0, tlsName: '' }
  #onFailure: TransportOptions['onFailure'] | undefined
  #onCertificate: TransportOptions['onCertificate']

  override connect(server: Server, options: Partial<TransportOptions>): Promise<void> {
    this.#server = server
    this.#onFailure = options.onFailure
    this.#onCertificate = options.onCertificate
    return super.connect(server, options)
  }

  override startTLS(): ReturnType<NodeTransport['startTLS']> {
    const host = this.#server.tlsName || this.#server.hostname
    const tls = {
      ...this.options.tls,
      checkServerIdentity: (_: string, certificate: DetailedPeerCertificate) => {
        const error = identityError(host, certificate)
        if (error === undefined) this.#onCertificate?.(certificate)
        return error
      },
    }
    this.options = { ...this.options, tls }
    return super.startTLS()
  }

  /** The client passes the error of each failed attempt. */
  override close(error?: Error): Promise<void> {
    const { hostname, port } = this.#server
    // With TLS 1.3, a server rejects a client certificate after the handshake. The client reports that as a timeout.
    if (error !== undefined)
      this.#onFailure?.(`${hostname}:${port}`, refusalIn(error) ?? refusalIn(this.closeError))
    // The base class leaves the socket of an unfinished attempt open.
    if (!this.connected) this.socket?.destroy()
    return super.close(error)
  }
}

/** A certificate for `localhost` is also valid for a loopback address. */
function identityError(host: string, certificate: PeerCertificate): Error | undefined {
  const isLoopback = host === '127.0.0.1' || host === '::1'
  if (isLoopback && checkServerIdentity('localhost', certificate) === undefined) return undefined
  return checkServerIdentity(host, certificate)
}

/** Node's own TLS errors, and OpenSSL's verification results. */
const TLS_CODE = /^ERR_(?:SSL|TLS)_|CERT|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$|^PATH_LENGTH_EXCEEDED$/

function refusalIn(error: (Error & { code?: unknown; reason?: string }) | undefined): string | undefined {
  if (error === undefined) return undefined
  const { message, reason = message, code } = error
  // An authentication timeout on the server is not a rejection.
  if (error instanceof AuthorizationError || error instanceof UserAuthenticationExpiredError)
    return /timeout/i.test(message) ? undefined : `rejected this client: ${message}`
  if (message.includes("does not support 'tls'")) return 'does not offer TLS'
  if (typeof code !== 'string' || !TLS_CODE.test(code)) return undefined
  return `failed the TLS handshake: ${reason.replace(/[:\s]+$/, '')}. ${tlsAdvice(code)}`
}

function tlsAdvice(code: string): string {
  if (code.includes('ALERT')) return 'Check --nats-tls-cert and --nats-tls-key'
  if (code.startsWith('ERR_SSL_')) return 'Use --nats-tls-first only if the server has handshake_first'
  return "Check the server's certificate and --nats-tls-ca"
}
