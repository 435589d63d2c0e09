import {
  DiscardPolicy,
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamManager,
  RetentionPolicy,
  StorageType,
  type StreamConfig,
  type StreamInfo,
} from '@nats-io/jetstream'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { unreachable } from '../stream/service-error.ts'
import type { LogNames } from './log-names.ts'

const REPLICAS = 3
/** Error code for requesting more than one replica from a standalone server. */
const NOT_CLUSTERED = 10_074

/** The stream settings that durability and ordering require. */
type StreamSettings = Partial<StreamConfig> & { readonly name: string; readonly subjects: string[] }

/**
 * The log stream has one subject and republishes its messages to followers. Deleting single messages is denied.
 * Purging is allowed, because it drops old history and NATS can never remove `deny_purge` from a stream.
 */
export function logStream({ log, logSubject, storedSubject }: LogNames): StreamSettings {
  return {
    name: log,
    subjects: [logSubject],
    ...durableSettings(),
    deny_delete: true,
    republish: { src: logSubject, dest: storedSubject },
  }
}

/** The value stream retains the newest value of each key. */
export function valueStream({ values, valuesPrefix }: LogNames): StreamSettings {
  return { name: values, subjects: [`${valuesPrefix}.>`], ...durableSettings(), max_msgs_per_subject: 1 }
}

function durableSettings(): Partial<StreamConfig> {
  return {
    storage: StorageType.File,
    retention: RetentionPolicy.Limits,
    discard: DiscardPolicy.New,
    max_age: 0,
    max_bytes: -1,
    max_msgs: -1,
    allow_direct: true,
  }
}

/**
 * Returns the stream, and creates it if necessary, with three replicas or with one on a standalone server. Throws
 * `KONOR_JOURNAL_UNSAFE` if an existing stream could lose data.
 */
export async function openStream(manager: JetStreamManager, wanted: StreamSettings): Promise<StreamInfo> {
  const info = await findOrAdd(manager, wanted)
  const faults = settingMismatches(info.config, wanted)
  if (faults.length === 0) return info
  throw new KonorError('KONOR_JOURNAL_UNSAFE', `the stream ${wanted.name} has ${faults.join(', ')}`)
}

/** Describes each setting of a stream that differs from the required one. */
export function settingMismatches(config: StreamConfig, wanted: StreamSettings): string[] {
  const must: readonly (keyof StreamConfig)[] = [
    'storage',
    'retention',
    'discard',
    'max_age',
    'allow_direct',
    'deny_delete',
  ]
  const faults = must
    .filter(key => wanted[key] !== undefined && config[key] !== wanted[key])
    .map(key => `${key} ${String(config[key])} instead of ${String(wanted[key])}`)
  if (config.subjects?.join() !== wanted.subjects.join()) faults.push('different subjects')
  if (wanted.republish !== undefined && config.republish?.dest !== wanted.republish.dest)
    faults.push('no matching republish setting')
  if ((config as { persist_mode?: string }).persist_mode === 'async') faults.push('persist_mode async')
  return faults
}

async function findOrAdd(manager: JetStreamManager, wanted: StreamSettings): Promise<StreamInfo> {
  try {
    return await manager.streams.info(wanted.name)
  } catch (cause) {
    if (!(cause instanceof JetStreamApiError) || cause.code !== JetStreamApiCodes.StreamNotFound) throw cause
  }
  try {
    return await manager.streams.add({ ...wanted, num_replicas: REPLICAS })
  } catch (cause) {
    if (!(cause instanceof JetStreamApiError)) throw cause
    if (cause.code === NOT_CLUSTERED) return await manager.streams.add({ ...wanted, num_replicas: 1 })
    throw unreachable(`NATS cannot provide ${REPLICAS} replicas now: ${cause.message}`, cause)
  }
}
