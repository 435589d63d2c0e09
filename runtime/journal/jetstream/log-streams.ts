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
import { decodeMessage } from '../stream/stream-message.ts'
import { lostJournal } from '../journal-errors.ts'
import type { LogNames } from './log-names.ts'
import { logStatusOf } from './log-watch.ts'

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

/** Returns the error for a journal that does not exist. A caller that passes one never creates a stream. */
export type MissingJournal = (what: string) => KonorError

/**
 * Checks both streams and returns the log stream. Creates them only for a new journal, with three replicas or with one
 * on a standalone server. Throws `KONOR_JOURNAL_LOST` if only a part of a journal exists, and `KONOR_JOURNAL_UNSAFE` if
 * an existing stream could lose data.
 */
export async function openStreams(
  manager: JetStreamManager,
  names: LogNames,
  missing?: MissingJournal,
): Promise<StreamInfo> {
  const [log, values] = await Promise.all([findStream(manager, names.log), findStream(manager, names.values)])
  const loss = streamLoss(names.log, log) ?? streamLoss(names.values, values)
  if (loss !== undefined) {
    // A crash between the two creations leaves one stream, but no message.
    if ([log, values].some(info => info !== undefined && info.state.last_seq > 0))
      throw lostJournal('nats', `the journal is incomplete: ${loss}`)
    if (missing !== undefined) throw missing(loss)
  }
  const opened = checked(log ?? (await addStream(manager, logStream(names))), logStream(names))
  checked(values ?? (await addStream(manager, valueStream(names))), valueStream(names))
  if (opened.state.last_seq > 0 && values?.state.last_seq === 0) await assertNoValuesLost(manager, names)
  return opened
}

/** NATS recreates a stream whose files are gone. The last log message shows whether values were ever stored. */
async function assertNoValuesLost(manager: JetStreamManager, names: LogNames): Promise<void> {
  const last = await manager.direct.getMessage(names.log, { last_by_subj: names.logSubject })
  if (last === null || decodeMessage({ seq: last.seq, messageId: '', bytes: last.data }).valuesAfter === 0)
    return
  // Inspect the stream again, because a leader may have stored its first value meanwhile.
  const loss = streamLoss(names.values, await findStream(manager, names.values), true)
  if (loss !== undefined) throw lostJournal('nats', `the journal is incomplete: ${loss}`)
}

/** Describes a stream that is missing or has lost all its messages. Retention never empties a stream. */
export function streamLoss(
  name: string,
  info: StreamInfo | undefined,
  hadMessages = false,
): string | undefined {
  if (info === undefined) return `the stream ${name} does not exist on NATS`
  const isEmptied = info.state.messages === 0 && (hadMessages || info.state.last_seq > 0)
  // Without a quorum, the response may come from one wiped server.
  return isEmptied && logStatusOf([info]).hasQuorum === true
    ? `the stream ${name} has lost its messages`
    : undefined
}

function checked(info: StreamInfo, wanted: StreamSettings): StreamInfo {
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

/** Returns undefined only if NATS confirms that the stream does not exist. */
export async function findStream(manager: JetStreamManager, name: string): Promise<StreamInfo | undefined> {
  try {
    return await manager.streams.info(name)
  } catch (cause) {
    if (cause instanceof JetStreamApiError && cause.code === JetStreamApiCodes.StreamNotFound)
      return undefined
    throw cause
  }
}

async function addStream(manager: JetStreamManager, wanted: StreamSettings): Promise<StreamInfo> {
  try {
    return await manager.streams.add({ ...wanted, num_replicas: REPLICAS })
  } catch (cause) {
    if (!(cause instanceof JetStreamApiError)) throw cause
    if (cause.code === NOT_CLUSTERED) return await manager.streams.add({ ...wanted, num_replicas: 1 })
    throw unreachable(`NATS cannot provide ${REPLICAS} replicas now: ${cause.message}`, cause)
  }
}
