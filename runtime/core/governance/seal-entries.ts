import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { Entries, ManifestDocument } from '../manifest/manifest-document.ts'
import type { Evaluate } from '../manifest/evaluation.ts'
import { hasAnnotations } from '../manifest/schema-annotations.ts'
import { sameValue } from '../planner/resolve-bundle.ts'
import { isSealed, type SealedValue } from '../../lib/sealing/sealed-value.ts'
import type { Seals } from '../../lib/sealing/seals.ts'
import {
  hostOf,
  isHostOnly,
  isSealedAddress,
  openAddress,
  sealedForms,
} from '../../lib/sealing/sealed-address.ts'
import { type SchemaAt, schemaFor } from './schemas.ts'
import type { NotifySpec } from './vocabulary.ts'
import { changedKeys, withEdit } from '../manifest/edit-entries.ts'

export interface SealEntriesOptions {
  readonly view: StateView
  readonly seals: Seals
  readonly evaluate: Evaluate
  readonly path: string
  /** The current entries. An unchanged value retains its ciphertext. */
  readonly before: Entries
  /** Other versions that an edit may start from, since groups may run them. Called only if `before` is inconclusive. */
  readonly liveEntries?: () => readonly Entries[]
  /** Sealed keys to store in plaintext. Not allowed for keys that the schema seals. */
  readonly unseal?: readonly string[]
  /** Documents declared in the same job. */
  readonly together?: readonly ManifestDocument[]
  /**
   * How to treat values that are already sealed. By default, the ciphertext changes only when the value does. `renew`
   * reseals with the newest key. `keep` stores the given ciphertext, which was published before.
   */
  readonly sealed?: 'renew' | 'keep'
}

/**
 * Returns the entries in their stored form. Seals the keys that the schema marks and the keys that were sealed before.
 * A ciphertext in the input represents its value. Returns the same object if nothing changes. Throws
 * `KONOR_SEAL_KEY_UNKNOWN`.
 */
export function sealEntries(options: SealEntriesOptions, entries: Entries): Entries {
  const encrypted = encryptedIn(options, entries)
  const wasSealed = wasSealedPredicate(options)
  // An unchanged value is already in its stored form, unless the schema marks it or the caller renews its seal.
  const keys =
    options.sealed === 'renew'
      ? Object.keys(entries)
      : new Set([...changedKeys(options.before, entries), ...encrypted])
  const changed = [...keys].flatMap((entry): [string, CborValue][] => {
    if (!Object.hasOwn(entries, entry)) return []
    const value = entries[entry] ?? null
    if (!isSealed(value) && !encrypted.has(entry) && !wasSealed(entry)) return []
    const sealed = sealEntry(options, entry, value)
    return sameValue(sealed, value) ? [] : [[entry, sealed]]
  })
  return changed.length === 0 ? entries : withEdit(entries, Object.fromEntries(changed))
}

function sealEntry(options: SealEntriesOptions, entry: string, value: CborValue): CborValue {
  const { seals, path, before, sealed } = options
  const old = Object.hasOwn(before, entry) ? before[entry] : undefined
  // An untouched value stays as it is, even if its key is lost.
  if (sealed !== 'renew' && isSealed(value) && isStored(options, entry, value)) return value
  const plain = isSealed(value) ? seals.open(path, entry, value) : value
  if (sealed === 'keep' && isSealed(value)) return value
  if (sealed === undefined && isSealed(old) && samePlaintext(seals, path)(entry, old, plain)) return old
  return seals.seal(path, entry, plain)
}

/**
 * Returns a predicate for entries that were sealed, whose next values must be sealed too. A key that is new to the
 * path may still be sealed in a running version. A renewal or an undo leaves plaintext values in plaintext.
 */
function wasSealedPredicate({
  before,
  liveEntries,
  unseal = [],
  sealed,
}: SealEntriesOptions): (entry: string) => boolean {
  if (sealed !== undefined) return () => false
  let running: readonly Entries[] | undefined
  return entry => {
    if (unseal.includes(entry)) return false
    if (Object.hasOwn(before, entry)) return isSealed(before[entry])
    running ??= liveEntries?.() ?? []
    return running.some(entries => Object.hasOwn(entries, entry) && isSealed(entries[entry]))
  }
}

function isStored(
  { seals, path, before, liveEntries }: SealEntriesOptions,
  entry: string,
  value: SealedValue,
): boolean {
  const isIn = (entries: Entries): boolean =>
    Object.hasOwn(entries, entry) && sameValue(entries[entry] ?? null, value)
  return isIn(before) || (seals.secretOf(path, value) === undefined && liveEntries?.().some(isIn) === true)
}

/** Returns a function that compares two values of an entry by plaintext, regardless of how they are sealed. */
export function samePlaintext(seals: Seals, path: string) {
  return (entry: string, one: CborValue, other: CborValue): boolean => {
    if (sameValue(one, other)) return true
    const sealed = [one, other].filter(isSealed)
    if (sealed.length === 0 || sealed.some(value => seals.secretOf(path, value) === undefined)) return false
    const open = (value: CborValue): CborValue => (isSealed(value) ? seals.open(path, entry, value) : value)
    return sameValue(open(one), open(other))
  }
}

function encryptedIn(options: SealEntriesOptions, entries: Entries): ReadonlySet<string> {
  const { view, path, together, unseal = [] } = options
  const found = schemaFor(view, path, together)
  if (found === undefined) return new Set()
  const encrypted = encryptedAt(options, found, Object.keys(entries))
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
  { evaluate, path }: SealEntriesOptions,
  { at, schema }: SchemaAt,
  keys: readonly string[],
): ReadonlySet<string> {
  if (!hasAnnotations(schema)) return new Set()
  const notes = evaluate({ kind: 'notes', subject: path, input: { schema, keys } })
  if (!('exceeded' in notes)) return new Set(keys.filter((_, index) => notes[index]?.isEncrypted))
  // Fail closed, because the write could store a secret in plaintext.
  throw new KonorError(
    'KONOR_ENGINE_INVALID',
    `cannot determine which keys ${at} seals in ${path}: ${notes.exceeded}`,
  )
}

/**
 * Returns a Namespace's webhooks in their stored form, with sealed URLs. An existing webhook retains its ciphertext,
 * so a repeated apply is a no-op. Throws `KONOR_SEAL_KEY_UNKNOWN` and `KONOR_ENGINE_INVALID`.
 */
export function sealWebhooks(
  seals: Seals,
  before: readonly NotifySpec[],
  given: readonly NotifySpec[],
  sealed?: SealEntriesOptions['sealed'],
): readonly NotifySpec[] {
  const isRenewed = sealed === 'renew'
  const there = new Set(isRenewed ? [] : before.map(({ url }) => url).filter(isSealedAddress))
  return given.map(one => {
    // An untouched URL stays as it is, even if its key is lost.
    if (there.has(one.url)) return one
    const address = openAddress(seals, isHostOnly(one.url) ? plainAddress(before, one.url) : one.url)
    const texts = sealedForms(seals, address)
    return { ...one, url: texts.find(text => there.has(text)) ?? texts.at(-1) ?? address }
  })
}

/** Resolves a URL that predates sealing. Users see only its host, and submit that host when they reapply. */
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
