import type { JetStreamManager } from '@nats-io/jetstream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { LogNames } from './log-names.ts'

/** Storage usage against one limit. */
export interface StorageUsage {
  /** `server`: this journal on each server. `account`: all streams of the account, on all servers together. */
  readonly of: 'server' | 'account'
  readonly usedBytes: number
  /** Undefined if no limit is known. */
  readonly maxBytes: number | undefined
}

/** Same units as the NATS server: `G` is a power of ten, `GB` and `GiB` are powers of two. */
const SIZE = /^(\d+)(?:([kmgt])(b|i|ib)?)?$/i

/**
 * Returns the servers' storage usage, or undefined if they do not respond. Servers report the account limit, but not
 * their `max_file_store` or disk usage, so an admin supplies that limit as `serverBytesMax`.
 */
export async function readUsage(
  manager: JetStreamManager,
  names: LogNames,
  serverBytesMax: number | undefined,
): Promise<readonly StorageUsage[] | undefined> {
  const answers = await Promise.all([
    manager.streams.info(names.log),
    manager.streams.info(names.values),
    manager.getAccountInfo(),
  ]).catch(() => undefined)
  if (answers === undefined) return undefined
  const [log, values, account] = answers
  const server: StorageUsage = {
    of: 'server',
    usedBytes: log.state.bytes + values.state.bytes,
    maxBytes: serverBytesMax,
  }
  const replicas = log.config.num_replicas
  const tier = account.tiers?.[`R${replicas}` as 'R1']
  // A tier's limit applies per replica. An account's limit applies to all replicas together.
  const maxBytes = tier === undefined ? account.limits.max_storage : tier.limits.max_storage * replicas
  return maxBytes > 0 ? [server, { of: 'account', usedBytes: (tier ?? account).storage, maxBytes }] : [server]
}

/** Parses the value of `--nats-max-file-store`. Throws `KONOR_CLI_USAGE`. */
export function natsSizeBytes(text: string): number {
  const [, digits, unit = '', binary] = SIZE.exec(text) ?? []
  const power = unit === '' ? 0 : 'kmgt'.indexOf(unit.toLowerCase()) + 1
  const bytes = Number(digits) * (binary === undefined ? 1_000 : 1_024) ** power
  if (bytes > 0) return bytes
  const expected = 'expected a size in NATS format, such as 50GB'
  throw new KonorError('KONOR_CLI_USAGE', `--nats-max-file-store: ${expected}, got ${JSON.stringify(text)}`)
}
