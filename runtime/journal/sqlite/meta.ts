import { type Digest, digestOf } from '../../../actors/domain/canonical/digest.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { damagedJournal } from '../journal-errors.ts'
import { GENESIS, GENESIS_HASH } from '../record-hash.ts'
import { type Connection, digestBytes, digestIn, numberIn } from './connection.ts'

/** The last dropped record, after which the retained history starts. `seq` is 0 if nothing was dropped. */
export interface Anchor {
  readonly seq: number
  readonly hash: Digest
}

export interface JournalMeta {
  /** The timeline of the next record, if it is later than the last record's. */
  readonly timeline: number
  readonly anchor: Anchor
}

/** The seal has not changed since the first format. */
const CHECKSUM_VERSION = 1

export const NEW_META: JournalMeta = { timeline: GENESIS.timeline, anchor: { seq: 0, hash: GENESIS_HASH } }

export async function readMeta(connection: Connection): Promise<JournalMeta> {
  const row = await connection.get('SELECT timeline, anchor_seq, anchor_hash, seal FROM meta WHERE key = 1')
  if (row === undefined) throw damagedMeta()
  const meta = {
    timeline: numberIn(row, 'timeline'),
    anchor: { seq: numberIn(row, 'anchor_seq'), hash: digestIn(row, 'anchor_hash') },
  }
  if (digestIn(row, 'seal') !== checksumOf(meta)) throw damagedMeta()
  return meta
}

export async function writeMeta(connection: Connection, meta: JournalMeta): Promise<void> {
  const { timeline, anchor } = meta
  await connection.run(
    `INSERT INTO meta (key, timeline, anchor_seq, anchor_hash, seal, settled) VALUES (1, ?, ?, ?, ?, 0)
     ON CONFLICT (key) DO UPDATE SET timeline = excluded.timeline, anchor_seq = excluded.anchor_seq,
       anchor_hash = excluded.anchor_hash, seal = excluded.seal`,
    [timeline, anchor.seq, digestBytes(anchor.hash), digestBytes(checksumOf(meta))],
  )
}

function checksumOf({ timeline, anchor }: JournalMeta): Digest {
  return digestOf([CHECKSUM_VERSION, timeline, anchor.seq, anchor.hash])
}

function damagedMeta(): KonorError {
  return damagedJournal('its meta row does not match its checksum')
}
