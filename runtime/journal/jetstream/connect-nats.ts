import { AuthorizationError, connect, credsAuthenticator, type NatsConnection } from '@nats-io/transport-node'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreachable } from '../stream/service-error.ts'
import type { NatsAddress } from './nats-address.ts'
import { lastGood, readCaCertificate, readCredentials } from './nats-files.ts'

/** The client switches servers after two unanswered pings, because a network partition produces no error. */
const PING_EVERY_MS = 2_000
const RECONNECT_AFTER_MS = 250
const CONNECT_TIMEOUT_MS = 3_000

/** Connects to any of the servers, and reconnects to another one whenever the connection is lost. */
export async function connectNats(address: NatsAddress, clientName: string): Promise<NatsConnection> {
  const { servers, credsFile, tlsCaFile } = address
  const credentials = credsFile === undefined ? undefined : lastGood(() => readCredentials(credsFile))
  const authority = tlsCaFile === undefined ? undefined : lastGood(() => readCaCertificate(tlsCaFile))
  try {
    return await connect({
      servers: [...servers],
      name: clientName,
      timeout: CONNECT_TIMEOUT_MS,
      pingInterval: PING_EVERY_MS,
      maxPingOut: 2,
      maxReconnectAttempts: -1,
      reconnectTimeWait: RECONNECT_AFTER_MS,
      // Otherwise a second authentication failure closes the connection permanently, however long ago the first was.
      ignoreAuthErrorAbort: true,
      noAsyncTraces: true,
      ...(credentials === undefined
        ? {}
        : { authenticator: nonce => credsAuthenticator(credentials())(nonce) }),
      // The client reads `ca` for each connection.
      ...(authority === undefined
        ? {}
        : {
            tls: {
              get ca() {
                return authority()
              },
            },
          }),
    })
  } catch (cause) {
    const at = servers.join(', ')
    const reason = cause instanceof Error ? cause.message : String(cause)
    // An authentication timeout on the server is not a rejection.
    if (cause instanceof AuthorizationError && !/timeout/i.test(reason))
      throw new KonorError('KONOR_JOURNAL_DENIED', `NATS at ${at} rejected this client: ${reason}`, { cause })
    throw unreachable(`no NATS server is reachable at ${at}: ${reason}`, cause)
  }
}
