import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Journal, JournalRecord } from './journal.ts'
import { type Json, toJson } from './to-json.ts'

/**
 * Exports records `fromSeq` to `toSeq` as JSON lines. Each object has the fields of `JournalRecord`, a human-readable
 * `wallTime`, and the decoded payload and outputs. Bytes are `{ "$bytes": BASE64 }`, and a map of that shape is
 * escaped as `{ "$map": { … } }`. Verifies while reading and throws like `Journal.read`.
 */
export async function* exportJournal(journal: Journal, fromSeq = 1, toSeq?: number): AsyncGenerator<string> {
  for await (const record of journal.read(fromSeq, toSeq)) yield `${JSON.stringify(exported(record))}\n`
}

function exported(record: JournalRecord): Json {
  const { seq, id, timeline, epoch, timeMs, wallMs, prevHash, hash, payload, outputs } = record
  return {
    seq,
    id,
    timeline,
    epoch,
    timeMs,
    wallMs,
    wallTime: wallTime(wallMs),
    prevHash,
    hash,
    payload: decoded(payload),
    outputs: decoded(outputs),
  }
}

function wallTime(wallMs: number): string | null {
  const date = new Date(wallMs)
  return Number.isNaN(date.getTime()) ? null : date.toISOString()
}

/** Invalid CBOR is exported as raw bytes, so that the export shows what is stored. */
function decoded(bytes: Uint8Array): Json {
  try {
    return toJson(decodeCbor(bytes))
  } catch (error) {
    if (isKonorError(error, 'KONOR_CBOR_MALFORMED')) return toJson(bytes)
    throw error
  }
}
