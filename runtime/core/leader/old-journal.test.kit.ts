// The files of `runtime/core/kernel/golden/before`. The first line describes the journal. The second is its content, as
// compressed CBOR in base64.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import type { Digest } from '../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { decodeVerified } from '../../lib/decode-verified.ts'
import type { FoldableRecord } from '../kernel/kernel.ts'

export const OLD_JOURNALS = join('runtime', 'core', 'kernel', 'golden', 'before')

/** A journal that depends on the behaviour before one entry of `SINCE`. */
export interface OldJournal {
  readonly situation: string
  /** The commit whose build wrote the journal. */
  readonly commit: string
  /** The hash of that build's state after the last record. */
  readonly stateHash: Digest
  /** That build's state before the first record. Null if the journal is complete. */
  readonly checkpoint: Uint8Array | null
  readonly records: readonly FoldableRecord[]
}

type Content = Pick<OldJournal, 'checkpoint' | 'records'>

export function oldJournalPath(entry: string): string {
  return join(OLD_JOURNALS, `${entry.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}.jsonl`)
}

export function readOldJournal(entry: string): OldJournal {
  const [header = '', content = ''] = readFileSync(oldJournalPath(entry), 'utf8').split('\n')
  const bytes = brotliDecompressSync(Buffer.from(JSON.parse(content) as string, 'base64'))
  return {
    ...(JSON.parse(header) as Omit<OldJournal, keyof Content>),
    ...(decodeVerified(bytes) as unknown as Content),
  }
}

/** Throws if the entry already has a journal. */
export function writeOldJournal(entry: string, { checkpoint, records, ...header }: OldJournal): void {
  const bytes = encodeCanonical({ checkpoint, records: records.map(record => ({ ...record })) })
  const content = brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } })
  const text = `${JSON.stringify(header)}\n"${content.toString('base64')}"\n`
  writeFileSync(oldJournalPath(entry), text, { flag: 'wx' })
}
