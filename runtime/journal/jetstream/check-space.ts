import { JetStreamApiCodes, JetStreamApiError, type JetStreamManager } from '@nats-io/jetstream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { StreamSize } from '../stream/stream-size.ts'
import type { LogNames } from './log-names.ts'
import { readUsage } from './log-storage.ts'

/**
 * Throws `KONOR_JOURNAL_FULL` if a copy exceeds the limit of the account or of the servers. Returns a warning if NATS
 * does not reveal whether it fits.
 */
export async function checkSpace(
  manager: JetStreamManager,
  names: LogNames,
  { recordBytes, valueBytes }: StreamSize,
): Promise<string | undefined> {
  const { streams } = manager
  const [log, values] = await Promise.all([streams.info(names.log), streams.info(names.values)]).catch(
    () => [],
  )
  const bytes = recordBytes + Math.max(0, valueBytes - (values?.state.bytes ?? 0))
  if (bytes === 0) return undefined
  const need = `the copy needs at least ${(Math.ceil(bytes / 1e5) / 10).toFixed(1)} MB on each NATS server`
  const unknown = `${need}, and cannot check their max_file_store`
  if (log === undefined) return unknown
  const replicas = log.config.num_replicas
  const [server, account] = (await readUsage(manager, names, undefined)) ?? []
  const fitsAccount =
    account?.maxBytes === undefined || account.usedBytes + bytes * replicas <= account.maxBytes
  // A standalone server compares a reservation only with other reservations, and not with its usage.
  const reservedBytes = bytes + (log.cluster?.name ? 0 : (server?.usedBytes ?? 0))
  const fits = fitsAccount && (await canReserve(manager, `${names.log}-probe`, reservedBytes, replicas))
  if (fits !== false) return fits ? undefined : unknown
  throw new KonorError('KONOR_JOURNAL_FULL', `${need}, which exceeds the free storage. Nothing was copied`, {
    help: 'Raise `max_file_store` or the storage limit of the NATS account, with a margin for new changes. Then run the command again.',
    details: { neededBytes: bytes },
  })
}

/** Servers do not report their limit, but reject a stream that reserves too much. Undefined means no answer. */
async function canReserve(
  { streams }: JetStreamManager,
  name: string,
  bytes: number,
  replicas: number,
): Promise<boolean | undefined> {
  try {
    // This removes the probe of a killed copy. It also stops a user who could not remove a new one.
    await streams.delete(name).catch((thrown: unknown) => {
      if (!(thrown instanceof JetStreamApiError && thrown.code === JetStreamApiCodes.StreamNotFound))
        throw thrown
    })
    await streams.add({ name, max_bytes: bytes, num_replicas: replicas })
    await streams.delete(name)
    return true
  } catch (thrown) {
    return thrown instanceof JetStreamApiError && thrown.message.includes('insufficient storage')
      ? false
      : undefined
  }
}
