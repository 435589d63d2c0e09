/*
 * The history of one key. Not every change of it is one that its author chose:
 *
 *     version  write                     pool  kind
 *     2        manifest pool=99          99    manifest   rejected
 *     3        edit checkout=false       1     drop       an edit starts from the running values
 *     4        manifest pool=9           9     manifest
 *     5        undo of that job          1     undo
 */
import type { VersionEntry } from '../../../../../actors/configset/statechart.ts'
import { jobAddress } from '../../../../../actors/domain/addresses.ts'
import { valueInMap } from '../../../../../actors/domain/canonical/canonical-map.ts'
import { decodeCanonical } from '../../../../../actors/domain/canonical/decode-cbor.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { mapInBlob } from '../../../manifest/canonical-entries.ts'
import { valueIn } from '../../committed-values.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { entriesOfVersion, versionsAt } from '../../job-scope.ts'
import type { ValueReading } from '../../preparation.ts'
import { agreeAt, changeVersions, editedKeys } from './patches.ts'

/** A scan of a version's key map is cheaper than decoding it, but only for a few keys. */
const SCANS_MAX = 32

export interface KeyChange {
  /** An urgent apply makes an `edit`. A change whose job was evicted counts as a `manifest`. */
  readonly kind: 'manifest' | 'edit' | 'undo' | 'drop'
  readonly version: VersionEntry
  readonly entries: Entries
  /** Whether it is a manifest or an edit that no undo has removed. */
  readonly isInEffect: boolean
}

/** What happened to one value of a key. */
export interface ValueTrace {
  /** The write that introduced the value, if it is retained. */
  readonly origin: KeyChange | undefined
  /** The changes since it was last declared, newest first. */
  readonly later: readonly KeyChange[]
}

/** Reads the histories of one path's keys. It loads only the versions that a caller reaches. */
export class KeyHistories {
  readonly #reading: ValueReading
  readonly #path: string
  readonly #lookups = new Map<VersionEntry, number>()
  #inEffect: ReadonlySet<VersionEntry> | undefined

  constructor(reading: ValueReading, path: string) {
    this.#reading = reading
    this.#path = path
  }

  /** Yields the retained changes of a key up to a version, newest first. */
  *changes(key: string, upTo = Infinity): Generator<KeyChange> {
    const { view } = this.#reading
    const versions = versionsAt(view, this.#path)
    let limit = upTo
    for (const [index, version] of versions.entries()) {
      if (version.version > limit) continue
      const changedAt = this.#changedAt(version, key)
      limit = changedAt ?? limit
      const isRemoval = changedAt === undefined && this.#changedAt(versions[index + 1], key) !== undefined
      if (changedAt !== version.version && !isRemoval) continue
      const kind = kindOf(view, this.#path, version, key)
      this.#inEffect ??= new Set(changeVersions(view, this.#path))
      const isInEffect = isWrite({ kind }) && this.#inEffect.has(version)
      yield { kind, version, entries: entriesOfVersion(this.#reading, version), isInEffect }
    }
  }

  /** Traces the value that `entries` have for a key, and that a version up to `upTo` declared. */
  trace(key: string, entries: Entries, upTo = Infinity): ValueTrace {
    const agree = agreeAt(this.#reading, this.#path)
    const later: KeyChange[] = []
    let [origin, isFound]: [KeyChange | undefined, boolean] = [undefined, false]
    for (const change of this.changes(key)) {
      const isSame = change.version.version <= upTo && agree(key, entries, change.entries)
      // A manifest that only declares a dropped value again did not introduce it.
      if (origin !== undefined && !isSame && change.kind !== 'drop') break
      isFound ||= isSame
      if (!isFound) later.push(change)
      else if (isSame && isWrite(change)) origin = change
    }
    return { origin, later }
  }

  #changedAt(version: VersionEntry | undefined, key: string): number | undefined {
    if (version === undefined || version.deleted) return undefined
    const bytes = this.#reading.blob(version.versions)
    const lookups = (this.#lookups.get(version) ?? 0) + 1
    this.#lookups.set(version, lookups)
    if (lookups > SCANS_MAX) return valueIn(mapInBlob(bytes), key) as number | undefined
    const found = valueInMap(bytes, key)
    return found && Number(decodeCanonical(found))
  }
}

export function isWrite({ kind }: Pick<KeyChange, 'kind'>): boolean {
  return kind === 'manifest' || kind === 'edit'
}

function kindOf(view: StateView, path: string, { job, atMs }: VersionEntry, key: string): KeyChange['kind'] {
  const named = editedKeys(view, job, path)
  const { undoes, undoneVersions, broughtBack, createdAtMs, reseals, immediate } =
    contextAt(view, jobAddress(job)) ?? {}
  if (reseals) return 'drop'
  // A queued edit declares another version when it starts, only to drop values.
  if (named !== undefined && (!named.includes(key) || atMs !== createdAtMs)) return 'drop'
  if ((undoes ?? undoneVersions ?? broughtBack) !== undefined) return 'undo'
  return named === undefined && immediate !== 'urgent' ? 'manifest' : 'edit'
}
