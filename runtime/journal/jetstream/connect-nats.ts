import {
  type Authenticator,
  credsAuthenticator,
  type NatsConnection,
  nkeyAuthenticator,
  type TlsOptions,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
} from '@nats-io/transport-node'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreachable } from '../stream/service-error.ts'
import type { NatsAddress } from './nats-address.ts'
import { lastGood, natsFileReaders } from './nats-files.ts'
import { connectWithTransport, type TransportOptions } from './nats-transport.ts'

/** The client switches servers after two unanswered pings, because a network partition produces no error. */
const PING_EVERY_MS = 2_000
const RECONNECT_AFTER_MS = 250
const CONNECT_TIMEOUT_MS = 3_000
const FAILURES_MAX = 32

/** The servers that failed since the last connection, each with its TLS or authentication error if it had one. */
type Failures = Map<string, string | undefined>
const failuresOf = new WeakMap<NatsConnection, Failures>()

/** Connects to any of the servers, and reconnects to another one whenever the connection is lost. */
export async function connectNats(
  address: NatsAddress,
  clientName: string,
  onCertificate?: TransportOptions['onCertificate'],
): Promise<NatsConnection> {
  const authenticator = authenticatorsOf(address)
  const tls = address.requiresTls === true ? { tls: tlsOptionsOf(address) } : {}
  const failures: Failures = new Map()
  try {
    const connection = await connectWithTransport({
      servers: [...address.servers],
      name: clientName,
      timeout: CONNECT_TIMEOUT_MS,
      pingInterval: PING_EVERY_MS,
      maxPingOut: 2,
      maxReconnectAttempts: -1,
      reconnectTimeWait: RECONNECT_AFTER_MS,
      // Otherwise a second authentication failure closes the connection permanently, however long ago the first was.
      ignoreAuthErrorAbort: true,
      noAsyncTraces: true,
      authenticator,
      ...tls,
      onCertificate,
      onFailure(server, refusal) {
        if (failures.size >= FAILURES_MAX) failures.clear()
        failures.set(server, refusal)
      },
    })
    failuresOf.set(connection, failures)
    void clearWhenConnected(connection, failures)
    return connection
  } catch (cause) {
    throw connectError(address, failures, cause)
  }
}

/** Returns the TLS or authentication error that keeps a connection from reconnecting, if there is one. */
export function refusalOf(connection: NatsConnection): string | undefined {
  return firstRefusal(failuresOf.get(connection))
}

function firstRefusal(failures: Failures | undefined): string | undefined {
  for (const [server, refusal] of failures ?? [])
    if (refusal !== undefined) return `NATS at ${server} ${refusal}`
  return undefined
}

async function clearWhenConnected(connection: NatsConnection, failures: Failures): Promise<void> {
  failures.clear()
  for await (const { type } of connection.status()) if (type === 'reconnect') failures.clear()
}

function connectError({ servers, isTlsFirst }: NatsAddress, failures: Failures, cause: unknown): KonorError {
  const refusal = firstRefusal(failures)
  if (refusal !== undefined) {
    // A server that is still starting may accept this client, so the error is final only if all refused.
    const isFinal = [...failures.values()].filter(Boolean).length >= servers.length
    return new KonorError(isFinal ? 'KONOR_JOURNAL_DENIED' : 'KONOR_JOURNAL_UNREACHABLE', refusal, { cause })
  }
  const reason = cause instanceof Error ? cause.message : String(cause)
  const isSilent = isTlsFirst !== true && /timeout|undefined error/.test(reason)
  const detail = isSilent ? 'no response. If the servers have handshake_first, add --nats-tls-first' : reason
  return unreachable(`no NATS server is reachable at ${servers.join(', ')}: ${detail}`, cause)
}

function authenticatorsOf(address: NatsAddress): Authenticator[] {
  const { credentials, seed, password = address.password } = natsFileReaders(address)
  if (credentials !== undefined) {
    const current = lastGood(credentials)
    return [nonce => credsAuthenticator(current())(nonce)]
  }
  if (seed !== undefined) return [nkeyAuthenticator(lastGood(seed))]
  if (password === undefined) return []
  if (address.user === undefined) return [tokenAuthenticator(lastGood(password))]
  return [usernamePasswordAuthenticator(address.user, lastGood(password))]
}

/** The client reads the getters for each connection. */
function tlsOptionsOf(address: NatsAddress): TlsOptions {
  const { authority, identity } = natsFileReaders(address)
  const tls = { handshakeFirst: address.isTlsFirst === true }
  const define = (name: keyof TlsOptions, get: () => string) =>
    Object.defineProperty(tls, name, { get, enumerable: true })
  if (authority !== undefined) define('ca', lastGood(authority))
  if (identity !== undefined) {
    const current = lastGood(identity)
    define('cert', () => current().cert)
    define('key', () => current().key)
  }
  return tls
}
