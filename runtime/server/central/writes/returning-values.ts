// Warns about a write that declares an undone or rolled-back value again. `edit-warnings.ts` covers outdated manifests.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { groupLabel, keysText, sameAt, valueIn } from '../../../core/leader/committed-values.ts'
import type { SealingLeader } from '../../../core/leader/leader.ts'
import { canonicalBytes, mapInBlob } from '../../../core/manifest/canonical-entries.ts'
import { keysBetween } from '../../../core/manifest/edit-entries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { entriesDigest, type Reversal, reversalsOf } from './reversals.ts'
import { type Merge, withheldKeys } from '../../../core/leader/prepare/manifests/merge-edits.ts'

const WARNINGS_MAX = 20
/** Maximum bytes of earlier entries that one write reads. It skips the remaining reversals. */
const READ_BYTES_MAX = 64 * 1024 * 1024

export interface WrittenSet {
  readonly path: string
  /** The entries, or the digest of stored ones. */
  readonly entries: Entries | Digest
  /** The keys of an edit. A whole document declares every key. */
  readonly keys?: ReadonlySet<string> | undefined
  /** The keys that this merge reports are skipped. */
  readonly merge?: Merge | undefined
  /** The entries that these replace. A key that keeps its value does not return. */
  readonly running?: Digest | undefined
  /** The only group that receives the entries. */
  readonly group?: string | undefined
}

type Leader = Pick<SealingLeader, 'view' | 'seals' | 'getBlob'>

/** Computes warnings about a state that was captured earlier. */
export type DeferredWarnings = (leader: SealingLeader) => Promise<readonly string[]>

/** `view` is the state before the write. The values are read later, so they do not delay the fold. */
export function returningValueWarnings(
  view: StateView,
  principal: string,
  sets: readonly WrittenSet[],
): DeferredWarnings {
  const histories = sets
    .map(set => ({ set, reversals: reversalsOf(view, set.path, set.group) }))
    .filter(({ reversals }) => reversals.length > 0)
  return async leader => {
    if (histories.length === 0) return []
    const search = new ReturnSearch(leader, readerOf(leader.view, principal))
    const warnings: string[] = []
    for (const { set, reversals } of histories) {
      try {
        warnings.push(...(await search.warningsAt(set, reversals)))
      } catch (thrown) {
        // The write may already be durable, so it must not fail here.
        if (!isKonorError(thrown)) throw thrown
        warnings.push(`${set.path} was not checked for undone values: ${thrown.code}`)
      }
      if (warnings.length > WARNINGS_MAX)
        return [...warnings.slice(0, WARNINGS_MAX), 'more undone values return than these warnings name']
    }
    return warnings
  }
}

class ReturnSearch {
  readonly #leader: Leader
  readonly #reader: Reader
  readonly #blobs = new Map<Digest, Uint8Array | undefined>([[NO_ENTRIES_DIGEST, canonicalBytes(NO_ENTRIES)]])
  #readBytes = 0

  constructor(leader: Leader, reader: Reader) {
    this.#leader = leader
    this.#reader = reader
  }

  async warningsAt(set: WrittenSet, reversals: readonly Reversal[]): Promise<readonly string[]> {
    const { path } = set
    if (!this.#reader.may('viewer', path)) return []
    const entries = typeof set.entries === 'string' ? await this.#entries(set.entries) : set.entries
    if (entries === undefined) return []
    const isSame = sameAt(this.#leader.seals, path)
    const equalIn = async (digest: Digest, keys: readonly string[]): Promise<ReadonlySet<string>> => {
      const other = keys.length === 0 ? undefined : await this.#entries(digest)
      return new Set(other && keys.filter(key => isSame(key, valueIn(entries, key), valueIn(other, key))))
    }
    const named = new Set(
      set.merge && [...set.merge.reverted, ...set.merge.resumed, ...withheldKeys(set.merge)],
    )
    const warnings: string[] = []
    for (const reversal of reversals) {
      const suspects = (await this.#suspects(set, entries, reversal)).filter(key => !named.has(key))
      let keys = [...(await equalIn(reversal.discarded, suspects))]
      for (const digest of [
        reversal.restored,
        ...(set.running === undefined ? [] : [set.running]),
        ...reversal.committedSince,
      ]) {
        if (keys.length === 0) break
        const accepted = await equalIn(digest, keys)
        keys = keys.filter(key => !accepted.has(key))
      }
      for (const key of keys) named.add(key)
      for (const [job, own] of await byAuthor(reversal, keys, equalIn))
        warnings.push(this.#warning(path, entries, own, job, reversal))
    }
    return warnings
  }

  /** Returns the reversed keys that may have their discarded value. It compares bytes, because decoding is slow. */
  async #suspects({ path, keys }: WrittenSet, entries: Entries, reversal: Reversal): Promise<string[]> {
    const [discarded, restored] = [await this.#read(reversal.discarded), await this.#read(reversal.restored)]
    if (discarded === undefined || restored === undefined) return []
    const reversed = [...keysBetween(discarded, restored)].filter(key => keys?.has(key) ?? true)
    if (reversed.length === 0) return []
    const differing = keysBetween(discarded, canonicalBytes(entries))
    // A warning would confirm a viewer's guess about an earlier secret.
    const comparesSealed = this.#reader.may('editor', path)
    return reversed.filter(key => !differing.has(key) || (comparesSealed && isSealed(valueIn(entries, key))))
  }

  #warning(path: string, entries: Entries, keys: readonly string[], job: string, { by }: Reversal): string {
    const changes = keysText(keys.map(key => (Object.hasOwn(entries, key) ? key : `${key} (removed)`)))
    const [kind, end] =
      'job' in by
        ? ['an undone', `${this.#jobLabel(by.job)} undid it`]
        : ['a rolled-back', `${groupLabel(this.#reader, by.group)} rolled it back`]
    return `${path} repeats ${kind} change of ${changes}: ${this.#jobLabel(job)} made that change, and ${end}. Revert it unless you want it back`
  }

  #jobLabel(id: string): string {
    return this.#reader.mayList(jobAddress(id)) ? `job ${id}` : 'a job that you cannot view'
  }

  async #entries(digest: Digest): Promise<Entries | undefined> {
    const bytes = await this.#read(digest)
    return bytes && mapInBlob(bytes)
  }

  async #read(digest: Digest): Promise<Uint8Array | undefined> {
    if (this.#blobs.has(digest) || this.#readBytes > READ_BYTES_MAX) return this.#blobs.get(digest)
    const bytes = await this.#leader.getBlob(digest)
    this.#blobs.set(digest, bytes)
    this.#readBytes += bytes?.length ?? 0
    return bytes
  }
}

/** Groups keys by the job that set their value: the oldest of the consecutive versions that have it. */
async function byAuthor(
  { origins, job: fallback }: Reversal,
  keys: readonly string[],
  equalIn: (digest: Digest, keys: readonly string[]) => Promise<ReadonlySet<string>>,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const authors = new Map(keys.map(key => [key, fallback]))
  let open = keys
  for (const version of origins) {
    if (open.length === 0) break
    open = [...(await equalIn(entriesDigest(version), open))]
    for (const key of open) authors.set(key, version.job)
  }
  const grouped = new Map<string, string[]>()
  for (const [key, job] of authors) {
    const own = grouped.get(job) ?? []
    own.push(key)
    grouped.set(job, own)
  }
  return grouped
}
