import type { Digest } from '../domain/canonical/digest.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { SINCE } from '../domain/fold-version.ts'
import { emit, type Stamp } from '../domain/instruction.ts'
import type { Pin } from '../domain/revision.ts'

/** Maximum number of versions per path that the API can read. Older ones remain only in the journal. */
export const VERSIONS_KEPT_MAX = 200

/** Maximum number of days for which the time of the day's last version outlives the version itself. */
const DAYS_KNOWN_MAX = 400

const DAY_MS = 24 * 60 * 60 * 1_000

/** The declaration time of a version that is no longer retained. */
export interface VersionTime {
  readonly version: number
  readonly atMs: number
}

/** The ConfigSet version that values were promoted from. */
export type Origin = { readonly path: string; readonly version: number }

export interface VersionEntry extends Pin {
  /** Blob that maps each key to the version that last changed it. Per-key ETags come from this map. */
  readonly versions: Digest
  readonly keys: number
  readonly sizeBytes: number
  readonly deleted: boolean
  readonly atMs: number
  readonly by: string
  readonly job: string
  /** The job's `--message`, copied here because a version outlives its job. */
  readonly message?: string
  readonly promotedFrom?: Origin
}

export interface ConfigSetContext {
  readonly path: string
  readonly labels: Readonly<Record<string, string>>
  /** The declared head. A deletion is a separate version (a tombstone). */
  readonly head: VersionEntry
  /** Newest first, including the head. */
  readonly versions: readonly VersionEntry[]
  /** The last evicted version of each day, newest first. Absent until the first eviction. */
  readonly times?: readonly VersionTime[]
  /** The entries that a manifest last submitted. They are empty after a prune. Absent before fold version 27. */
  readonly manifest?: Digest
  /** The fold never reads it. Absent before fold version 34. */
  readonly manifestOrigin?: ManifestOrigin
}

export type ManifestOrigin = {
  /** The author of the last manifest that changed the record. Absent if an urgent apply wrote the first one. */
  readonly by?: string
  /** That manifest came from a pipeline. */
  readonly isMerge?: true
  /** The urgent job that created the ConfigSet, until an ordinary manifest declares it. */
  readonly createdBy?: string
  /** The edited keys that came from an urgent apply. */
  readonly urgentKeys?: readonly string[]
}

interface Declared {
  readonly digest: Digest
  readonly versions: Digest
  readonly keys: number
  readonly sizeBytes: number
  readonly labels: Readonly<Record<string, string>>
  readonly by: string
  readonly job: string
  readonly message?: string
  readonly promotedFrom?: Origin
}

type ConfigSetEvent =
  | ({ readonly type: 'DECLARE' } & Declared)
  | ({ readonly type: 'DELETE' } & Pick<Declared, 'by' | 'job' | 'message'>)
  | { readonly type: 'RECORD_MANIFEST'; readonly digest: Digest; readonly origin?: ManifestOrigin }

declare module '../domain/instruction.ts' {
  interface Events {
    readonly configset: ConfigSetEvent
  }
  interface Inputs {
    readonly configset: Declared & { readonly path: string }
  }
}

/** The ConfigSet at one path: its head and its append-only history of immutable versions. */
export const configSetStatechart = defineStatechart<ConfigSetContext>()({
  kind: 'configset',
  name: 'configset@1',
  initialContext(input, at) {
    const { path, ...declared } = input
    const head = versionEntryOf(1, declared, at.wallMs)
    return { path, labels: declared.labels, head, versions: [head] }
  },
  config: {
    initial: 'declared',
    entry: 'announceVersion',
    on: { RECORD_MANIFEST: { actions: 'recordManifest' } },
    states: {
      declared: {
        on: {
          DECLARE: { actions: ['addVersion', 'announceVersion'] },
          DELETE: { target: 'deleted', actions: ['addTombstone', 'announceVersion'] },
        },
      },
      deleted: {
        on: { DECLARE: { target: 'declared', actions: ['addVersion', 'announceVersion'] } },
      },
    },
  },
  guards: {},
  updates: {
    recordManifest: (_, { digest, origin }: On<ConfigSetEvent, 'RECORD_MANIFEST'>) => ({
      manifest: digest,
      ...(origin && { manifestOrigin: origin }),
    }),
    addVersion: (context, event: On<ConfigSetEvent, 'DECLARE'>) => ({
      labels: event.labels,
      ...pushVersion(context, versionEntryOf(context.head.version + 1, event, event.at.wallMs), event.at),
    }),
    addTombstone(context, event: On<ConfigSetEvent, 'DELETE'>) {
      const { version, digest, versions } = context.head
      const empty = { ...event, digest, versions, keys: 0, sizeBytes: 0, labels: {} }
      return pushVersion(
        context,
        { ...versionEntryOf(version + 1, empty, event.at.wallMs), deleted: true },
        event.at,
      )
    },
  },
  instructions: {
    announceVersion: ({ path, head }) =>
      emit(head.deleted ? 'configset.deleted' : 'configset.declared', {
        path,
        version: head.version,
        by: head.by,
        job: head.job,
      }),
  },
})

function versionEntryOf(
  version: number,
  { digest, versions, keys, sizeBytes, by, job, message, promotedFrom }: Declared,
  atMs: number,
): VersionEntry {
  const entry = { version, digest, versions, keys, sizeBytes, deleted: false, atMs, by, job }
  return { ...entry, ...(message !== undefined && { message }), ...(promotedFrom && { promotedFrom }) }
}

function pushVersion(
  context: ConfigSetContext,
  head: VersionEntry,
  { fold }: Stamp,
): Pick<ConfigSetContext, 'head' | 'versions' | 'times'> {
  const versions = [head, ...context.versions]
  const dropped = versions[VERSIONS_KEPT_MAX]
  const kept = { head, versions: versions.slice(0, VERSIONS_KEPT_MAX) }
  return dropped === undefined || fold < SINCE.timesOfDroppedVersions
    ? kept
    : { ...kept, times: addVersionTime(context.times, dropped) }
}

function addVersionTime(times: readonly VersionTime[] = [], { version, atMs }: VersionEntry) {
  const day = (ms: number): number => Math.floor(ms / DAY_MS)
  const others = times[0] !== undefined && day(times[0].atMs) === day(atMs) ? times.slice(1) : times
  return [{ version, atMs }, ...others].slice(0, DAYS_KNOWN_MAX)
}
