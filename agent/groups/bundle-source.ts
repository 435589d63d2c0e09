// Where bundles come from: the store, else central or a peer. `openBundles` then opens their sealed values.

import { decodeCanonical, decodeCbor } from '../../actors/vocabulary/canonical/decode-cbor.ts'
import { type Digest, digestOfBytes } from '../../actors/vocabulary/canonical/digest.ts'
import { KonorError, isKonorError } from '../../actors/vocabulary/errors/konor-error.ts'
import type { Generation } from '../../actors/vocabulary/revision.ts'
import type { CancelTimer, Clock } from '../../runtime/lib/ports/clock.ts'
import type { Faults } from '../../runtime/lib/ports/fault-points.ts'
import type { Logger } from '../../runtime/lib/ports/logger.ts'
import type { AgentStore } from '../store/agent-store.ts'
import { encodeCanonical } from '../../actors/vocabulary/canonical/encode-canonical.ts'
import {
  type Entries,
  inWrittenOrder,
  withWrittenOrder,
} from '../../actors/vocabulary/canonical/written-order.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import { isSealed, maySeal, partsOf } from '../../runtime/lib/sealing/sealed-value.ts'
import { openValue, type ValueKey } from '../../runtime/lib/sealing/value-key.ts'
import type { ObtainFailure } from './group-input.ts'
import { textsOf } from './without-secrets.ts'

/** Bundles that the state carries get their files when no new one has come for so long. */
export const FILE_CARRIED_AFTER_MS = 1_000

/**
 * Gives bundles: those that are stored, and others from central or a peer. What it gives is durable, or is carried by
 * the next write of the state.
 */
export interface BundleSource {
  obtain(group: string, generation: Generation, localOnly: boolean): Promise<Uint8Array | ObtainFailure>
  /** Removes stored bundles that nobody needs any more. */
  collect(isNeeded: (digest: Digest) => boolean): Promise<void>
  /** Gives every bundle its file: an agent of an earlier release reads no others. */
  stop(): Promise<void>
}

export interface BundleSourceOptions {
  readonly store: AgentStore
  /** Fetches from elsewhere: waits until somebody has it, rejects with a coded error when central does not. */
  readonly fetchBundle: (group: string, generation: Generation) => Promise<Uint8Array>
  readonly clock: Clock
  readonly faults: Faults
  readonly logger: Logger
}

function takingTurns(): <T>(work: () => Promise<T>) => Promise<T> {
  let turn: Promise<unknown> = Promise.resolve()
  return work => {
    const done = turn.then(work)
    turn = done.catch(() => undefined)
    return done
  }
}

export function createBundleSource(options: BundleSourceOptions): BundleSource {
  const { store, clock, faults, logger } = options
  // Storing and collecting take turns: what is being stored must not be collected between two looks.
  const inTurn = takingTurns()

  let cancelFiling: CancelTimer = () => {}
  let isStopped = false
  function fileLater(): void {
    cancelFiling()
    if (!isStopped) cancelFiling = clock.startTimer(FILE_CARRIED_AFTER_MS, () => void fileCarried())
  }

  async function fileCarried(): Promise<void> {
    try {
      await inTurn(() => store.generations.fileCarried())
    } catch (error) {
      logger.warn({ err: error }, 'cannot write a bundle file; the bundle stays in the agent state')
    }
  }

  /** The collection that has not begun: it will see what every group needs by then, so one is enough for all. */
  let nextCollection: Promise<void> | undefined
  async function collect(isNeeded: (digest: Digest) => boolean): Promise<void> {
    nextCollection = undefined
    try {
      const removed = await store.collect(isNeeded)
      if (removed.length > 0) logger.debug({ removed }, 'removed unused bundles')
    } catch (error) {
      // What could not be removed is tried again with the next collection; it takes only room.
      logger.warn({ err: error }, 'cannot remove unused bundles')
    }
  }

  async function readStored(digest: Digest): Promise<Uint8Array | undefined> {
    try {
      return await store.generations.get(digest)
    } catch (error) {
      logger.error({ err: error, digest }, 'cannot read a stored bundle; ignoring it')
      // Damaged bytes never get better; removed, they are fetched anew.
      if (isKonorError(error, 'KONOR_AGENT_GENERATION_CORRUPT')) await store.generations.remove(digest)
      return undefined
    }
  }

  async function fetchAndStore(group: string, generation: Generation): Promise<Uint8Array> {
    const bytes = await options.fetchBundle(group, generation)
    verify(generation, bytes)
    faults.hit('agent.before-store')
    const { digest } = generation
    if (store.generations.carry(digest, bytes)) fileLater()
    else await inTurn(() => store.generations.put(digest, bytes))
    faults.hit('agent.after-store')
    return bytes
  }

  return {
    async obtain(group, generation, localOnly) {
      try {
        const stored = await readStored(generation.digest)
        if (store.generations.isCarried(generation.digest)) fileLater()
        if (stored !== undefined) return stored
        if (localOnly) return { kind: 'offline', reason: 'cannot read it from the local store' }
        return await fetchAndStore(group, generation)
      } catch (error) {
        const { digest, revision } = generation
        logger.warn({ err: error, digest, revision }, 'cannot fetch a bundle')
        return failureOf(error)
      }
    },

    collect: isNeeded => (nextCollection ??= inTurn(() => collect(isNeeded))),

    stop() {
      isStopped = true
      cancelFiling()
      return fileCarried()
    },
  }
}

/** Throws unless the bytes are the canonical map that the revision names. */
function verify(generation: Generation, bytes: Uint8Array): void {
  const { digest, revision } = generation
  const isNamed = bytes.length === generation.sizeBytes && digestOfBytes(bytes) === digest
  const value = isNamed ? decodeCanonical(bytes) : undefined
  if (typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array))
    return
  throw new KonorError(
    'KONOR_AGENT_BAD_BUNDLE',
    `the bundle fetched for revision ${revision} does not match its digest`,
    {
      details: { digest },
    },
  )
}

const WRONG = ['KONOR_AGENT_BAD_BUNDLE', 'KONOR_CBOR_MALFORMED', 'KONOR_LINK_BLOB_DAMAGED'] as const

function failureOf(error: unknown): ObtainFailure {
  const reason = isKonorError(error) ? error.code : String(error)
  return { kind: WRONG.some(code => isKonorError(error, code)) ? 'wrong' : 'passing', reason }
}

/** What a bundle is called once it is open: processes check what they get against it. */
export type OpenedForm = Pick<Generation, 'digest' | 'sizeBytes'>

const opened = new WeakMap<Uint8Array, OpenedForm & { readonly sealed: readonly string[] }>()
const secrets = new WeakMap<Uint8Array, readonly string[]>()

/** Undefined for a bundle in which nothing was sealed: it is what its revision says. */
export function openedForm(bytes: Uint8Array | undefined): OpenedForm | undefined {
  const form = bytes && opened.get(bytes)
  return form && { digest: form.digest, sizeBytes: form.sizeBytes }
}

/** The texts of a bundle that nobody but its processes may read. */
export function secretsIn(bytes: Uint8Array): readonly string[] {
  const known = secrets.get(bytes)
  if (known !== undefined) return known
  const sealed = opened.get(bytes)?.sealed ?? []
  const entries = sealed.length === 0 ? {} : (decodeCbor(bytes) as Entries)
  const found = sealed.flatMap(entry => textsOf(entries[entry] ?? null))
  secrets.set(bytes, found)
  return found
}

export interface OpenBundlesOptions {
  readonly store: AgentStore
  /** Asks central for value keys. It may have fewer, or none; undefined when it did not hear the question. */
  readonly askValueKeys: (group: string, ids: readonly string[]) => Promise<readonly ValueKey[] | undefined>
  readonly logger: Logger
}

/**
 * Gives bundles as processes read them, with the values behind the sealed ones. What is stored, and what peers get,
 * stays sealed. A bundle that cannot be opened is as good as none: nobody gets sealed text for a value.
 */
export function openBundles(source: BundleSource, options: OpenBundlesOptions): BundleSource {
  const { store, logger } = options

  /** The keys of this group alone: a node that leaves another group with the same ConfigSet keeps these. */
  const keysOf = (group: string) => store.state.valueKeys.filter(one => one.group === group)

  async function open(
    group: string,
    generation: Generation,
    bytes: Uint8Array,
    localOnly: boolean,
  ): Promise<Uint8Array | ObtainFailure> {
    const entries = inWrittenOrder(decodeCbor(bytes) as Entries)
    const missing = missingIn(entries, keysOf(group))
    const isAway = localOnly || (missing.length > 0 && !(await learn(group, missing)))
    const keys = new Map(keysOf(group).map(key => [key.id, key]))
    const plain = Object.create(null) as Record<string, CborValue>
    for (const [entry, value] of Object.entries(entries)) {
      const key = isSealed(value) ? keys.get(partsOf(value).keyId) : undefined
      const found = isSealed(value) ? key && openValue(key, entry, value) : value
      if (found === undefined) {
        const { revision } = generation
        logger.warn({ group, revision, entry, hasKey: key !== undefined }, 'cannot decrypt a sealed value')
        const why = isAway ? 'cannot request its key from central' : 'central returned no key for it'
        const reason = `cannot decrypt the sealed value of ${entry}: ${why}`
        // Tried again with the next link: a central that is away has refused nothing.
        return { kind: isAway ? 'offline' : 'passing', reason }
      }
      plain[entry] = found
    }
    const form = encodeCanonical(withWrittenOrder(plain))
    const sealed = Object.keys(entries).filter(entry => isSealed(entries[entry] ?? null))
    opened.set(form, { digest: digestOfBytes(form), sizeBytes: form.length, sealed })
    return form
  }

  /**
   * Durable before anything is served with them, so that it is served after a restart, too. False when central could
   * not be asked.
   */
  async function learn(group: string, ids: readonly string[]): Promise<boolean> {
    const found = await options.askValueKeys(group, ids)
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
    stop: () => source.stop(),
  }
}

function missingIn(entries: Entries, keys: readonly ValueKey[]): readonly string[] {
  const known = new Set(keys.map(({ id }) => id))
  const named = Object.values(entries).flatMap(value => (isSealed(value) ? [partsOf(value).keyId] : []))
  return [...new Set(named)].filter(id => !known.has(id))
}
