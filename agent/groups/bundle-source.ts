// Loads bundles from the local store, a delta, central or a peer. `withDecryption` then decrypts their sealed values.

import {
  entriesContaining,
  mapOfEntry,
  overlayMaps,
  valueInMap,
} from '../../actors/domain/canonical/canonical-map.ts'
import { decodeCbor } from '../../actors/domain/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes } from '../../actors/domain/canonical/digest.ts'
import { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
import type { Generation } from '../../actors/domain/revision.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import { originOf, type ReceivedDeltas } from '../../runtime/network/links/bundle-delta.ts'
import type { AgentStore } from '../store/agent-store.ts'
import { digestOfBundle } from '../store/sealed-files.ts'
import { encodeCanonical } from '../../actors/domain/canonical/encode-canonical.ts'
import { type Entries, ORDER_KEY, withWrittenOrder } from '../../actors/domain/canonical/written-order.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import {
  isSealed,
  maySeal,
  parseSealed,
  SEALED_KEY,
  type SealedValue,
} from '../../runtime/lib/sealing/sealed-value.ts'
import { openValue, type ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { ObtainFailure } from './group-input.ts'
import { printableFormsOf } from '../../runtime/lib/masking/without-secrets.ts'

/** If the agent state is crowded, its inlined bundles get files once no new one has arrived for this long. */
const FLUSH_INLINED_AFTER_MS = 1_000

/**
 * Loads bundles from the store, central or a peer. A returned bundle is durable, or becomes durable with the next
 * state write.
 */
export interface BundleSource {
  obtain(group: string, generation: Generation, localOnly: boolean): Promise<Uint8Array | ObtainFailure>
  /** Garbage-collects unused bundles. */
  collect(isNeeded: (digest: Digest) => boolean): Promise<void>
  /** Writes every needed bundle to a file, so that the next start replays no delta. */
  stop(isNeeded: (digest: Digest) => boolean): Promise<void>
}

export interface BundleSourceOptions {
  readonly store: AgentStore
  /** Builds a bundle from the deltas that central sent. */
  readonly rebuild?: ReceivedDeltas['rebuild']
  /** Waits until central or a peer supplies the bundle. Rejects with a coded error if central does not have it. */
  readonly fetchBundle: (group: string, generation: Generation) => Promise<Uint8Array>
  readonly clock: Clock
  readonly faults: Faults
  readonly logger: Logger
}

function createMutex(): <T>(work: () => Promise<T>) => Promise<T> {
  let turn: Promise<unknown> = Promise.resolve()
  return work => {
    const done = turn.then(work)
    turn = done.catch(() => undefined)
    return done
  }
}

export function createBundleSource(options: BundleSourceOptions): BundleSource {
  const { store, clock, faults, logger } = options
  // Serializes writes and garbage collection, so that a bundle is not collected while it is being stored.
  const withLock = createMutex()

  /** Each group's last bundle in its stored form. It is the likely base of the next delta. */
  const latest = new Map<string, HeldBundle>()

  let cancelFlush: CancelTimer = () => {}
  let isStopped = false
  function scheduleFlush(): void {
    cancelFlush()
    if (isStopped) return
    cancelFlush = clock.startTimer(FLUSH_INLINED_AFTER_MS, () => {
      if (store.generations.isCrowded) void flushInlined()
    })
  }

  const flushInlined = (): Promise<void> => writeFiles(() => store.generations.flushInlined())
  async function writeFiles(write: () => Promise<void>): Promise<void> {
    try {
      await withLock(write)
    } catch (error) {
      logger.warn({ err: error }, 'cannot write a bundle file; the bundle stays in the agent state')
    }
  }

  /**
   * The queued collection. It reads the needs of all groups when it starts, so concurrent requests coalesce into it.
   */
  let nextCollection: Promise<void> | undefined
  async function collect(isNeeded: (digest: Digest) => boolean): Promise<void> {
    nextCollection = undefined
    for (const [group, { digest }] of latest) if (!isNeeded(digest)) latest.delete(group)
    try {
      const removed = await store.collect(isNeeded)
      if (removed.length > 0) logger.debug({ removed }, 'removed unused bundles')
    } catch (error) {
      // The next collection retries. Until then the bundle only uses disk space.
      logger.warn({ err: error }, 'cannot remove unused bundles')
    }
  }

  async function fetchAndStore(group: string, generation: Generation): Promise<Uint8Array> {
    const rebuilt = await fromDeltas(options, generation, latest.get(group))
    const bytes = rebuilt ?? (await options.fetchBundle(group, generation))
    verify(generation, bytes)
    faults.hit('agent.before-store')
    const { digest } = generation
    const delta = originOf(bytes)
    if (store.generations.inline(digest, bytes)) scheduleFlush()
    else if (delta !== undefined) await withLock(() => store.generations.putDelta(delta, bytes))
    else await withLock(() => store.generations.put(digest, bytes))
    faults.hit('agent.after-store')
    return bytes
  }

  return {
    async obtain(group, generation, localOnly) {
      try {
        const stored = await readStored(options, generation.digest)
        if (store.generations.isInlined(generation.digest)) scheduleFlush()
        if (stored === undefined && localOnly)
          return { kind: 'offline', reason: 'cannot read it from the local store' }
        const bytes = stored ?? (await fetchAndStore(group, generation))
        latest.set(group, { digest: generation.digest, bytes })
        return bytes
      } catch (error) {
        const { digest, revision } = generation
        logger.warn({ err: error, digest, revision }, 'cannot fetch a bundle')
        return failureOf(error)
      }
    },

    collect: isNeeded => (nextCollection ??= withLock(() => collect(isNeeded))),

    async stop(isNeeded) {
      isStopped = true
      cancelFlush()
      await flushInlined()
      await writeFiles(() => store.generations.flushDeltas(isNeeded))
    },
  }
}

async function readStored(
  { store, logger }: BundleSourceOptions,
  digest: Digest,
): Promise<Uint8Array | undefined> {
  try {
    return await store.generations.get(digest, err =>
      logger.warn({ err, digest }, 'a bundle file is unreadable; trying an older one'),
    )
  } catch (error) {
    logger.error({ err: error, digest }, 'cannot read a stored bundle; ignoring it')
    // Remove the corrupt file so that the bundle is fetched again.
    if (isKonorError(error, 'KONOR_AGENT_GENERATION_CORRUPT')) await store.generations.remove(digest)
    return undefined
  }
}

interface HeldBundle {
  readonly digest: Digest
  readonly bytes: Uint8Array
}

/** Returns the verified bundle that central's deltas produce, or undefined if the whole bundle must be fetched. */
async function fromDeltas(
  { rebuild, store, logger }: BundleSourceOptions,
  generation: Generation,
  held: HeldBundle | undefined,
): Promise<Uint8Array | undefined> {
  const { digest, revision } = generation
  try {
    const bytes = await rebuild?.(digest, async base =>
      base === held?.digest ? held.bytes : store.generations.get(base),
    )
    if (bytes !== undefined) verify(generation, bytes)
    return bytes
  } catch (error) {
    logger.warn({ err: error, digest, revision }, 'cannot apply a delta; fetching the whole bundle')
    return undefined
  }
}

const CBOR_MAP = 5

/** Throws unless the bytes are a map with the revision's digest and size. The digest proves that central encoded it. */
function verify(generation: Generation, bytes: Uint8Array): void {
  const { digest, revision } = generation
  const isMap = (bytes[0] ?? 0) >> 5 === CBOR_MAP
  if (isMap && bytes.length === generation.sizeBytes && digestOfBundle(bytes) === digest) return
  throw new KonorError(
    'KONOR_AGENT_BAD_BUNDLE',
    `the bundle fetched for revision ${revision} does not match its digest`,
    {
      details: { digest },
    },
  )
}

const INVALID_BUNDLE_CODES = ['KONOR_AGENT_BAD_BUNDLE', 'KONOR_LINK_BLOB_DAMAGED'] as const

function failureOf(error: unknown): ObtainFailure {
  const reason = isKonorError(error) ? error.code : String(error)
  return { kind: INVALID_BUNDLE_CODES.some(code => isKonorError(error, code)) ? 'wrong' : 'passing', reason }
}

/** The digest and size of a decrypted bundle. Processes verify the bytes that they receive against these. */
export type DecryptedForm = Pick<Generation, 'digest' | 'sizeBytes'> & { readonly sealed: readonly string[] }

const decrypted = new WeakMap<Uint8Array, DecryptedForm>()
const secrets = new WeakMap<Uint8Array, readonly string[]>()

/** Undefined for a bundle without sealed values, where the revision's own digest applies. */
export function decryptedForm(bytes: Uint8Array | undefined): DecryptedForm | undefined {
  return bytes && decrypted.get(bytes)
}

/** Returns the strings in a bundle that only its processes may read. */
export function secretsIn(bytes: Uint8Array): readonly string[] {
  const known = secrets.get(bytes)
  if (known !== undefined) return known
  const sealed = decrypted.get(bytes)?.sealed ?? []
  const entries = sealed.length === 0 ? {} : (decodeCbor(bytes) as Entries)
  const found = sealed.flatMap(entry => printableFormsOf(entries[entry] ?? null))
  secrets.set(bytes, found)
  return found
}

export interface DecryptionOptions {
  readonly store: AgentStore
  /**
   * Requests value keys from central, which may return only some or none. Undefined if the request did not reach
   * central.
   */
  readonly requestValueKeys: (
    group: string,
    ids: readonly string[],
  ) => Promise<readonly ValueKey[] | undefined>
  readonly logger: Logger
}

/**
 * Wraps `source` to decrypt sealed values for processes. Stored bundles and those sent to peers stay sealed. A bundle
 * that cannot be decrypted counts as unavailable, so a process never receives ciphertext as a value.
 */
export function withDecryption(source: BundleSource, options: DecryptionOptions): BundleSource {
  const { store, logger } = options

  /** Keys are stored per group, so leaving another group with the same ConfigSet does not remove them. */
  const keysOf = (group: string) => store.state.valueKeys.filter(one => one.group === group)

  async function open(
    group: string,
    generation: Generation,
    bytes: Uint8Array,
    localOnly: boolean,
  ): Promise<Uint8Array | ObtainFailure> {
    const entries = sealedIn(bytes)
    const missing = missingIn(entries, keysOf(group))
    const isUnreachable = localOnly || (missing.length > 0 && !(await fetchKeys(group, missing)))
    const keys = new Map(keysOf(group).map(key => [key.id, key]))
    const plain = Object.create(null) as Record<string, CborValue>
    for (const [entry, value] of entries) {
      const key = keys.get(parseSealed(value).keyId)
      const found = key && openValue(key, entry, value)
      if (found === undefined) {
        const { revision } = generation
        logger.warn({ group, revision, entry, hasKey: key !== undefined }, 'cannot decrypt a sealed value')
        const why = isUnreachable ? 'cannot request its key from central' : 'central returned no key for it'
        const reason = `cannot decrypt the sealed value of ${entry}: ${why}`
        // An unreachable central has not denied the key, so retry on the next link.
        return { kind: isUnreachable ? 'offline' : 'passing', reason }
      }
      plain[entry] = found
    }
    const form = withEntries(bytes, plain)
    const sealed = Object.keys(plain)
    decrypted.set(form, { digest: digestOfBytes(form), sizeBytes: form.length, sealed })
    return form
  }

  /**
   * Fetches keys and persists them before use, so that the bundle can also be served after a restart. Returns false if
   * central is unreachable.
   */
  async function fetchKeys(group: string, ids: readonly string[]): Promise<boolean> {
    const found = await options.requestValueKeys(group, ids)
    if (found === undefined) return false
    if (found.length === 0) return true
    const given = found.map(({ id, key }) => ({ group, id, key }))
    await store.update(state => ({
      ...state,
      valueKeys: [...state.valueKeys.filter(one => one.group !== group || !ids.includes(one.id)), ...given],
    }))
    return true
  }

  return {
    async obtain(group, generation, localOnly) {
      const bytes = await source.obtain(group, generation, localOnly)
      if (!(bytes instanceof Uint8Array) || !maySeal(bytes)) return bytes
      try {
        return await open(group, generation, bytes, localOnly)
      } catch (error) {
        logger.error({ err: error, group, revision: generation.revision }, 'cannot decrypt a bundle')
        return { kind: 'passing', reason: 'cannot decrypt its sealed values' }
      }
    },
    collect: isNeeded => source.collect(isNeeded),
    stop: isNeeded => source.stop(isNeeded),
  }
}

type SealedEntries = readonly (readonly [string, SealedValue])[]

/** Decodes only the entries that may be sealed. */
function sealedIn(bundle: Uint8Array): SealedEntries {
  const entries = Object.entries(decodeCbor(entriesContaining(bundle, SEALED_KEY)) as Entries)
  return entries.flatMap(([entry, value]) => (isSealed(value) ? [[entry, value] as const] : []))
}

/** Replaces sealed entries, which have no written order, and adds the order of their new values to the bundle's. */
function withEntries(bundle: Uint8Array, entries: Entries): Uint8Array {
  const over = encodeCanonical(withWrittenOrder(entries))
  const [order, added] = [valueInMap(bundle, ORDER_KEY), valueInMap(over, ORDER_KEY)]
  if (order === undefined || added === undefined) return overlayMaps(bundle, over)
  return overlayMaps(bundle, overlayMaps(over, mapOfEntry(ORDER_KEY, overlayMaps(order, added))))
}

function missingIn(entries: SealedEntries, keys: readonly ValueKey[]): readonly string[] {
  const known = new Set(keys.map(({ id }) => id))
  const named = entries.map(([, value]) => parseSealed(value).keyId)
  return [...new Set(named)].filter(id => !known.has(id))
}
