// The files of `runtime/core/kernel/golden/released`: one per release, as compressed CBOR.

import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { decodeCanonical } from '../../../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes } from '../../../../actors/domain/canonical/digest.ts'
import { encodeCanonical } from '../../../../actors/domain/canonical/encode-canonical.ts'
import type { AnyStatechart } from '../../../../actors/domain/statechart.ts'
import { storedRecord } from '../../kernel/actor-record.ts'
import type { FoldableRecord, Kernel } from '../../kernel/kernel.ts'
import { encodeState } from '../../kernel/state-codec.ts'
import type { CapturedJournal } from './capture-journals.test.kit.ts'

const FOLDER = join('runtime', 'core', 'kernel', 'golden', 'released')
const FILE_BYTES_MAX = 5_000_000

interface ReplayHashes {
  /** For each record, a checksum of the actors that it wrote. The final state lacks what a rollout keeps briefly. */
  readonly checksums: readonly number[]
  readonly stateHash: Digest
}

export interface Release {
  readonly version: string
  /** The release's guards and actions. Its journals cannot reach later ones. */
  readonly names: readonly string[]
  readonly journals: readonly (CapturedJournal & ReplayHashes)[]
}

export function readReleases(): Release[] {
  return readdirSync(FOLDER)
    .filter(file => file.endsWith('.cbor.br'))
    .map(
      file => decodeCanonical(brotliDecompressSync(readFileSync(join(FOLDER, file)))) as unknown as Release,
    )
}

/** Throws if the release already has a file. */
export function writeRelease(release: Release): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 }
  const bytes = brotliCompressSync(encodeCanonical(release as unknown as CborValue), { params })
  if (bytes.length > FILE_BYTES_MAX)
    throw new Error(`the journals have ${bytes.length} bytes, and the limit is ${FILE_BYTES_MAX}`)
  mkdirSync(FOLDER, { recursive: true })
  writeFileSync(join(FOLDER, `${release.version}.cbor.br`), bytes, { flag: 'wx' })
}

export function replayWithHashes(kernel: Kernel, records: readonly FoldableRecord[]): ReplayHashes {
  const checksums = records.map(record => {
    const written = [...kernel.replay(record).changed()].sort().flatMap(one => kernel.state.get(one) ?? [])
    return createHash('sha256')
      .update(encodeCanonical(written.map(storedRecord)))
      .digest()
      .readUInt32BE()
  })
  return { checksums, stateHash: digestOfBytes(encodeState(kernel.state)) }
}

/** Returns each guard and action as `KIND NAME`, sorted. The statecharts of one kind share their names. */
export function guardsAndActionsOf(statecharts: readonly AnyStatechart[]): string[] {
  const names = statecharts.flatMap(({ kind, guards, updates, instructions }) =>
    Object.keys({ ...guards, ...updates, ...instructions }).map(name => `${kind} ${name}`),
  )
  return [...new Set(names)].sort()
}
