import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Evaluate } from '../manifest/evaluation.ts'
import { hasNotes } from '../manifest/schema-notes.ts'
import { sameValue } from '../planner/resolve-bundle.ts'
import { isSealed, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import {
  hostOf,
  isHostOnly,
  isSealedAddress,
  openAddress,
  sealings,
} from '../../lib/sealing/sealed-address.ts'
import { type SchemaAt, schemaFor } from './schemas.ts'
import type { NotifySpec } from './vocabulary.ts'

export interface SealEntries {
  readonly view: StateView
  readonly seals: Seals
  readonly evaluate: Evaluate
  readonly path: string
  /** The entries that are there: a value that stays keeps the text that it is sealed as. */
  readonly before: Entries
  /** What else an edit may start from, as groups may run another version; asked only where `before` does not tell. */
  readonly standing?: () => readonly Entries[]
  /** Keys to write in plain, though they were sealed; not where their schema seals them. */
  readonly unseal?: readonly string[]
  /** What is declared in the same job. */
  readonly together?: readonly ManifestDocument[]
  /**
   * What becomes of what is sealed already. Left out: the text that stands for a value stays as long as the value does.
   * `renew`: the newest key seals it. `keep`: it is as it was given, which is what was published before.
   */
  readonly sealed?: 'renew' | 'keep'
}

/**
 * Entries as they may be written down: what their schema wants sealed is sealed, what was sealed before stays so with
 * its next values, and what was given back sealed stands for its value. The same object where that changes nothing.
 * Throws `KONOR_SEAL_KEY_UNKNOWN`.
 */
export function sealEntries(wish: SealEntries, entries: Entries): Entries {
  const encrypted = encryptedIn(wish, Object.keys(entries))
  const wasSealed = sealedBefore(wish)
  const changed = Object.entries(entries).flatMap(([entry, value]): [string, CborValue][] => {
    if (!isSealed(value) && !encrypted.has(entry) && !wasSealed(entry)) return []
    const sealed = sealEntry(wish, entry, value)
    return sameValue(sealed, value) ? [] : [[entry, sealed]]
  })
  return changed.length === 0
    ? entries
    : (Object.assign(Object.create(null), entries, Object.fromEntries(changed)) as Entries)
}

function sealEntry(wish: SealEntries, entry: string, value: CborValue): CborValue {
  const { seals, path, before, sealed } = wish
  const old = Object.hasOwn(before, entry) ? before[entry] : undefined
  // Also where its key is lost: what nobody touches stays as it is.
  if (sealed !== 'renew' && isSealed(value) && isThere(wish, entry, value)) return value
  const plain = isSealed(value) ? seals.open(path, entry, value) : value
  if (sealed === 'keep' && isSealed(value)) return value
  if (sealed === undefined && isSealed(old) && sameBehind(seals, path)(entry, old, plain)) return old
  return seals.seal(path, entry, plain)
}

/**
 * Tells whether an entry was sealed, so that its next value is, too. A key that is new to the path may still be sealed
 * in what groups run. A renewal and an undo leave in plain what was in plain.
 */
function sealedBefore({ before, standing, unseal = [], sealed }: SealEntries): (entry: string) => boolean {
  if (sealed !== undefined) return () => false
  let running: readonly Entries[] | undefined
  return entry => {
    if (unseal.includes(entry)) return false
    if (Object.hasOwn(before, entry)) return isSealed(before[entry])
    running ??= standing?.() ?? []
    return running.some(entries => Object.hasOwn(entries, entry) && isSealed(entries[entry]))
  }
}

function isThere({ seals, path, before, standing }: SealEntries, entry: string, value: SealedValue): boolean {
  const isIn = (entries: Entries): boolean =>
    Object.hasOwn(entries, entry) && sameValue(entries[entry] ?? null, value)
  return isIn(before) || (seals.secretOf(path, value) === undefined && standing?.().some(isIn) === true)
}

/** Whether two values of an entry are the same once opened, sealed or not, whatever key sealed them. */
export function sameBehind(seals: Seals, path: string) {
  return (entry: string, one: CborValue, other: CborValue): boolean => {
    if (sameValue(one, other)) return true
    const sealed = [one, other].filter(isSealed)
    if (sealed.length === 0 || sealed.some(value => seals.secretOf(path, value) === undefined)) return false
    const open = (value: CborValue): CborValue => (isSealed(value) ? seals.open(path, entry, value) : value)
    return sameValue(open(one), open(other))
  }
}

function encryptedIn(wish: SealEntries, entries: readonly string[]): ReadonlySet<string> {
  const { view, path, together, unseal = [] } = wish
  const found = schemaFor(view, path, together)
  if (found === undefined) return new Set()
  const encrypted = encryptedAt(wish, found, entries)
  const refused = unseal.find(entry => encrypted.has(entry))
  if (refused === undefined) return encrypted
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `cannot unseal ${refused} in ${path}: schema ${found.at} requires it to be sealed`,
    {
      details: { path, key: refused, schema: found.at },
    },
  )
}

function encryptedAt(
  { evaluate, path }: SealEntries,
  { at, schema }: SchemaAt,
  keys: readonly string[],
): ReadonlySet<string> {
  if (!hasNotes(schema)) return new Set()
  const notes = evaluate({ kind: 'notes', subject: path, input: { schema, keys } })
  if (!('exceeded' in notes)) return new Set(keys.filter((_, index) => notes[index]?.isEncrypted))
  // Without an answer nothing may be written: it could be a secret in plain.
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `cannot determine which keys ${at} seals in ${path}: ${notes.exceeded}`,
  )
}

/**
 * The webhooks of a Namespace as they may be written down: with sealed addresses. One that is there already keeps its
 * text, so that what is applied twice changes nothing. Throws `KONOR_SEAL_KEY_UNKNOWN` and `KONOR_ENGINE_INVALID`.
 */
export function sealNotify(
  seals: Seals,
  before: readonly NotifySpec[],
  given: readonly NotifySpec[],
  sealed?: SealEntries['sealed'],
): readonly NotifySpec[] {
  const isRenewed = sealed === 'renew'
  const there = new Set(isRenewed ? [] : before.map(({ url }) => url).filter(isSealedAddress))
  return given.map(one => {
    // Also where its key is lost: what nobody touches stays as it is.
    if (there.has(one.url)) return one
    const address = openAddress(seals, isHostOnly(one.url) ? plainAddress(before, one.url) : one.url)
    const texts = sealings(seals, address)
    return { ...one, url: texts.find(text => there.has(text)) ?? texts.at(-1) ?? address }
  })
}

/** An address from before there were sealed ones: people see only its host, and give that back. */
function plainAddress(before: readonly NotifySpec[], shown: string): string {
  const there = new Set(
    before.map(({ url }) => url).filter(url => !isSealedAddress(url) && hostOf(url) === shown),
  )
  const [address] = there
  if (address !== undefined && there.size === 1) return address
  const why =
    there.size === 0
      ? 'does not match any webhook URL of this Namespace: specify the full URL'
      : `matches ${there.size} webhook URLs: run 'konor seal renew', then use the value that the Namespace shows`
  throw new KonorError('KONOR_ENGINE_INVALID', `${shown} ${why}`, { details: { url: shown } })
}
