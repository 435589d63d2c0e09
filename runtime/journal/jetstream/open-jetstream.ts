import { jetstreamManager } from '@nats-io/jetstream'
import type { NatsConnection } from '@nats-io/transport-node'
import { isKonorError, KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { Logger } from '../../lib/ports/logger.ts'
import { PAYLOAD_BYTES_MIN } from '../stream/log-service.ts'
import { retryWhileUnreachable, unreachable } from '../stream/service-error.ts'
import type { Clock } from '../../lib/ports/clock.ts'
import type { Random } from '../../lib/ports/random.ts'
import { RETRY_BUDGET_MS, RetryDelays } from '../stream/retry-budget.ts'
import { connectNats, refusalOf } from './connect-nats.ts'
import { JetStreamLogService, PUBLISH_TIMEOUT_MS } from './jetstream-log-service.ts'
import { logNames } from './log-names.ts'
import { type MissingJournal, openStreams } from './log-streams.ts'
import type { NatsAddress } from './nats-address.ts'
import { deniedIn, permissionsMissing } from './nats-permissions.ts'

/** Earlier versions can lose acknowledged messages when the cluster membership changes. */
const OLDEST_SERVER = [2, 12, 3] as const

/**
 * Connects to the servers of a log, opens its streams (`openStreams`) and checks that they are safe. Throws
 * `KONOR_JOURNAL_UNSAFE` if they are not, `…_DENIED` for a missing permission, and `…_UNREACHABLE` if the servers do
 * not respond.
 */
export async function openJetStream(
  address: NatsAddress,
  clientName: string,
  logger: Logger,
  missing?: MissingJournal,
): Promise<JetStreamLogService> {
  const connection = await connectNats(address, clientName)
  const names = logNames(address.name)
  void logRejections(connection, logger)
  try {
    checkServer(connection.info?.version ?? '', connection.info?.max_payload ?? 0)
    const manager = await jetstreamManager(connection, { timeout: PUBLISH_TIMEOUT_MS })
    const { config } = await openStreams(manager, names, missing)
    if (config.num_replicas < 3)
      logger.warn(
        { stream: config.name, replicas: config.num_replicas },
        'the journal stream has too few replicas to survive a server failure; use three',
      )
    logger.warn(
      { stream: config.name },
      'central cannot verify that NATS syncs writes before it acknowledges them; set sync_interval: always on each server',
    )
    return new JetStreamLogService({ connection, manager, names, canTruncate: !config.deny_purge })
  } catch (cause) {
    await connection.close()
    if (isKonorError(cause)) throw cause
    const denied = deniedIn(cause, names)
    if (denied !== undefined) throw permissionsMissing([denied], cause)
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw unreachable(`cannot open the journal on NATS: ${reason}`, cause)
  }
}

/** Rejects servers that are known to lose messages or whose maximum payload is too small. */
export function checkServer(version: string, payloadBytesMax: number): void {
  const parts = version.split(/[.-]/, 3).map(Number)
  const at = OLDEST_SERVER.findIndex((least, index) => parts[index] !== least)
  const isOld = at >= 0 && !((parts[at] ?? 0) > (OLDEST_SERVER[at] ?? 0))
  if (isOld)
    throw unsafe(
      `nats-server ${version} can lose acknowledged writes: use ${OLDEST_SERVER.join('.')} or later`,
    )
  if (payloadBytesMax < PAYLOAD_BYTES_MIN)
    throw unsafe(`max_payload is ${payloadBytesMax}, but the journal needs at least ${PAYLOAD_BYTES_MIN}`)
}

function unsafe(message: string): KonorError {
  return new KonorError('KONOR_JOURNAL_UNSAFE', message)
}

export interface JetStreamPorts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/**
 * Like `openJetStream`, but retries for 30 s. After a power failure all machines start at once, and the log's servers
 * must elect a leader first.
 */
export function awaitJetStream(
  address: NatsAddress,
  clientName: string,
  { clock, random, logger }: JetStreamPorts,
  missing?: MissingJournal,
): Promise<JetStreamLogService> {
  let isLogged = false
  return retryWhileUnreachable(new RetryDelays(clock, random).begin(), async () => {
    try {
      return await openJetStream(address, clientName, logger, missing)
    } catch (thrown) {
      if (!isLogged && isKonorError(thrown, 'KONOR_JOURNAL_UNREACHABLE'))
        logger.warn({}, `${thrown.message}; retrying for ${RETRY_BUDGET_MS / 1_000} s`)
      isLogged = true
      throw thrown
    }
  })
}

/** Logs once why TLS or authentication fails. The client keeps retrying. Resolves when the connection closes. */
export async function logRejections(connection: NatsConnection, logger: Logger): Promise<void> {
  let isRefused = false
  for await (const event of connection.status()) {
    if (event.type === 'reconnect' && isRefused) {
      isRefused = false
      logger.info({}, 'NATS accepted this client again')
    }
    const refusal = event.type === 'reconnecting' && !isRefused ? refusalOf(connection) : undefined
    if (refusal === undefined) continue
    isRefused = true
    logger.error({}, `${refusal}; retrying, and rereading the credentials and certificates each time`)
  }
}
