import type { ConfigSetContext, VersionEntry } from '../../../../actors/configset/statechart.ts'
import { configSetAddress, pathAfterKind } from '../../../../actors/domain/address.ts'
import type { Pin } from '../../../../actors/domain/revision.ts'
import type { Control } from '../../../core/contract/control.ts'
import type {
  HistoryView,
  KeyView,
  Page,
  PageRequest,
  PathView,
  RunningView,
} from '../../../core/contract/views.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import { groupsBehindHead, runningGroups } from '../../../core/leader/prepare/versions/baseline.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { sameValue } from '../../../core/planner/resolve-bundle.ts'
import { NO_ENTRIES, NO_ENTRIES_DIGEST } from '../../../core/planner/observed.ts'
import { type ActorRecord, contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { approvalsIn, namespacesOf } from '../../../core/governance/namespaces.ts'
import { schemaFor } from '../../../core/governance/schemas.ts'
import { hasAnnotations } from '../../../core/manifest/schema-annotations.ts'
import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { notFound } from './lookup.ts'
import { numberKey, pageOf } from './page-of.ts'
import { versionsChanging, withChanges } from './path-changes.ts'
import {
  type Rotation,
  rotationsOf,
  violationWarnings,
  type SchemaReading,
  type SetAtMs,
  valueWarnings,
  type Warnings,
} from './value-warnings.ts'
import { versionEffectsOf } from './overridden-versions.ts'
import { requestField } from './published-request.ts'
import { plusField } from '../../../core/leader/committed-values.ts'
import { keysEditedSince } from '../../../core/leader/prepare/manifests/manifest-records.ts'

/** How many of a key's earlier values are compared with its current one, to find that value's age. */
const EARLIER_VALUES_MAX = 4

/** Maximum versions per page of changes. The entries of each version must be read. */
const CHANGES_PAGE_MAX = 20

/** Maximum edited keys that the view of a path names. */
const EDITED_MAX = 1_000

export type ConfigReads = Pick<Control, 'key' | 'path' | 'paths' | 'history' | 'changes'>

/** Reads declared configuration: heads, versions and their entries. */
export function createConfigReads(
  leader: PositionedState,
  blobs: DecodedBlobs,
  wallMs: () => number,
  { evaluator, seals }: Pick<SchemaReading, 'evaluator' | 'seals'>,
): ConfigReads {
  return {
    async key(path, key, version) {
      const set = configSetAt(leader.view, path)
      const entry = versionAt(set, version)
      // Request both blobs before any await, because a newer version may evict this one.
      const [entries, versions] = await Promise.all([blobs.get(entry.digest), blobs.get(entry.versions)])
      const value = Object.hasOwn(entries, key) ? entries[key] : undefined
      if (value === undefined) throw notFound('key', `${key} in ${path}`, `checked version ${entry.version}`)
      const changedAt = Object.hasOwn(versions, key) ? Number(versions[key]) : entry.version
      const changed = lastChangeOf(set, changedAt)
      const reading = { view: leader.view, evaluator, blobs, seals }
      const violations = version === undefined ? await violationWarnings(reading, path, entries) : {}
      const notes = await warningsAt(reading, blobs, set, entry, entries, wallMs())
      const { [key]: warning = violations[key] } = notes
      const warned = warning === undefined ? {} : { warning }
      const view = { path, key, value, version: changedAt, ...changed, ...warned }
      if (version !== undefined) return view
      const nonHead = await Promise.all(
        runningNonHead(leader.view, set).map(async ({ pin, plus: _plus, ...running }) => {
          const there = pin.digest === NO_ENTRIES_DIGEST ? NO_ENTRIES : await blobs.get(pin.digest)
          return { ...running, ...(Object.hasOwn(there, key) ? { value: there[key] ?? null } : {}) }
        }),
      )
      const running = nonHead.filter(one => one.value === undefined || !sameValue(one.value, value))
      return running.length === 0 ? view : { ...view, running }
    },
    async path(path, version) {
      const set = configSetAt(leader.view, path)
      const entry = versionAt(set, version)
      const running = version === undefined ? runningNonHead(leader.view, set) : []
      const entries = await blobs.get(entry.digest)
      const reading = { view: leader.view, evaluator, blobs, seals }
      const warnings = {
        ...(version === undefined ? await violationWarnings(reading, path, entries) : {}),
        ...(await warningsAt(reading, blobs, set, entry, entries, wallMs())),
      }
      const warned = Object.keys(warnings).length === 0 ? {} : { warnings }
      const view = {
        ...pathView(set, entry, entries),
        ...warned,
        ...(version === undefined && rulesAt(leader.view, path)),
        ...(version === undefined && (await editedField(reading, set, entries))),
      }
      if (running.length === 0) return view
      return {
        ...view,
        running: running.map(({ pin: _pin, ...one }) => one),
        startsFrom: editBases(leader.view, set),
      }
    },
    paths: (prefix, page, keep) => pathsBelow(leader, prefix, page, keep),
    history: (path, page) => historyOf(leader.view, configSetAt(leader.view, path), page),
    async changes(path, page, key) {
      const set = configSetAt(leader.view, path)
      const versions = key === undefined ? set.versions : await versionsChanging(blobs, set, key)
      const { items, next } = historyOf(
        leader.view,
        { ...set, versions },
        { ...page, limit: Math.min(page.limit, CHANGES_PAGE_MAX) },
      )
      const detailed = await Promise.all(items.map(one => withChanges(leader, blobs, set, one, key)))
      const reading = { view: leader.view, blobs, seals }
      return {
        items: await Promise.all(
          detailed.map(async one => ({
            ...one,
            ...(await versionEffectsOf(reading, one, one.outcome?.groups ?? [], { key })),
          })),
        ),
        next,
      }
    },
  }
}

async function editedField(
  reading: SchemaReading,
  { path, head, manifest }: ConfigSetContext,
  entries: PathView['entries'],
): Promise<Pick<PathView, 'edited' | 'unrecorded'>> {
  if (manifest === undefined) return { unrecorded: true }
  if (manifest === head.digest) return {}
  const last = await reading.blobs.get(manifest)
  const opOf = (key: string): 'added' | 'changed' | 'removed' => {
    if (!Object.hasOwn(entries, key)) return 'removed'
    return Object.hasOwn(last, key) ? 'changed' : 'added'
  }
  const keys = keysEditedSince(reading, { path, entries: last }, entries).slice(0, EDITED_MAX)
  return keys.length === 0 ? {} : { edited: keys.map(key => ({ key, op: opOf(key) })) }
}

/** Most schemas have no annotations that can produce a warning. No further blob is read for them. */
async function warningsAt(
  reading: SchemaReading,
  blobs: DecodedBlobs,
  set: ConfigSetContext,
  entry: VersionEntry,
  entries: PathView['entries'],
  nowMs: number,
): Promise<Warnings> {
  const schema = schemaFor(reading.view, set.path)?.schema
  if (schema === undefined || !hasAnnotations(schema)) return {}
  return valueWarnings(reading, set.path, entries, await setTimesOf(blobs, set, entry), nowMs)
}

/** A value that returns, as through an undo, keeps its age while its earlier version is retained. */
async function setTimesOf(blobs: DecodedBlobs, set: ConfigSetContext, entry: VersionEntry): Promise<SetAtMs> {
  const read = (one: VersionEntry) => Promise.all([blobs.get(one.digest), blobs.get(one.versions)])
  // A write may evict an earlier version during this read.
  const readUnlessEvicted = (one: VersionEntry) =>
    read(one).catch((error: unknown) => {
      if (isKonorError(error, 'KONOR_JOURNAL_CORRUPT')) return undefined
      throw error
    })
  const [values, versions] = await read(entry)
  return async key => {
    let first = Number(versions[key] ?? entry.version)
    for (let step = 0, changedAt = first; step < EARLIER_VALUES_MAX; step++) {
      const previous = set.versions.find(one => one.version === changedAt - 1 && !one.deleted)
      const [earlier, changes] = (previous && (await readUnlessEvicted(previous))) ?? [{}, {}]
      // A removal may have been undone, so the search continues before it.
      const hadKey = Object.hasOwn(earlier, key)
      changedAt = hadKey ? Number(changes[key]) : changedAt - 1
      if (hadKey && sameValue(earlier[key] ?? null, values[key] ?? null)) first = changedAt
    }
    return Date.parse(lastChangeOf(set, first).updatedAt)
  }
}

/** Returns when each declared value of a ConfigSet is due for rotation. */
export async function headRotations(
  reading: SchemaReading,
  set: ConfigSetContext,
): Promise<readonly Rotation[]> {
  const { blobs } = reading
  const [entries, setAtMs] = await Promise.all([blobs.get(set.head.digest), setTimesOf(blobs, set, set.head)])
  return rotationsOf(reading, set.path, entries, setAtMs)
}

/** Returns the versions that groups run instead of the head, newest first. */
function runningNonHead(
  view: StateView,
  { path, head }: ConfigSetContext,
): (RunningView & { readonly pin: Pin })[] {
  const found = new Map<string, { readonly pin: Pin; readonly version: number; readonly groups: string[] }>()
  for (const { group, pin } of runningGroups(view, path)) {
    const partial = plusField(view, path, pin)
    if (partial.plus === undefined ? pin.version === head.version : pin.digest === head.digest) continue
    const key = `${pin.version} ${pin.digest}`
    const one = found.get(key) ?? { pin, version: pin.version, groups: [], ...partial }
    one.groups.push(group)
    found.set(key, one)
  }
  return [...found.values()]
}

/**
 * Returns each group's base version for an edit: the head if it is running or rolling out, otherwise the held version.
 */
function editBases(view: StateView, { path, head }: ConfigSetContext): RunningView[] {
  const staying = new Set(groupsBehindHead(view, path))
  const found = new Map<number, string[]>()
  for (const { group, pin } of runningGroups(view, path)) {
    const version = staying.has(group) ? pin.version : head.version
    found.set(version, [...(found.get(version) ?? []), group])
  }
  return [...found].map(([version, groups]) => ({ version, groups })).sort((a, b) => b.version - a.version)
}

function rulesAt(view: StateView, path: string): Pick<PathView, 'rules'> {
  const namespaces = namespacesOf(view, path)
  if (namespaces.length === 0) return {}
  const schema = schemaFor(view, path)?.at
  return { rules: { approvals: approvalsIn(namespaces), ...(schema !== undefined && { schema }) } }
}

function pathView(set: ConfigSetContext, entry: VersionEntry, entries: PathView['entries']): PathView {
  const { path, labels } = set
  return { path, version: entry.version, labels, entries, updatedAt: isoTime(entry.atMs), by: entry.by }
}

/**
 * Returns when and by whom a key was set. For a version that is no longer retained, the time is that of the last
 * version of its day, or else the oldest known time. Its author is only in the audit log.
 */
function lastChangeOf(
  { versions, head, times = [] }: ConfigSetContext,
  version: number,
): Pick<KeyView, 'updatedAt' | 'by'> {
  const found = versions.find(one => one.version === version)
  if (found !== undefined) return { updatedAt: isoTime(found.atMs), by: found.by }
  const last = times.findLast(one => one.version >= version) ?? versions.at(-1) ?? head
  return { updatedAt: isoTime(last.atMs), by: 'unknown' }
}

function pathsBelow(
  leader: PositionedState,
  prefix: string,
  page: PageRequest,
  keep: (path: string) => boolean = () => true,
): ReturnType<Control['paths']> {
  const { view } = leader
  const base = prefix.replace(/\/+$/, '')
  const records = base === '' ? view.list('configset') : [...atPath(leader, base), ...below(leader, base)]
  const declared = records
    .map(record => contextOf(record))
    .filter(({ head, path }) => !head.deleted && keep(path))
  return pageOf(
    {
      items: declared,
      keyOf: ({ path }) => path,
      view: ({ path, head }) => ({ path, version: head.version, keys: head.keys }),
    },
    page,
  )
}

function atPath({ view }: PositionedState, path: string): readonly ActorRecord<'configset'>[] {
  const record = view.get(configSetAddress(path))
  return record === undefined ? [] : [record]
}

function below({ view }: PositionedState, path: string): readonly ActorRecord<'configset'>[] {
  return view.listBelow(`configset/${pathAfterKind(configSetAddress(path))}/`)
}

/** Newest first, tombstones included. */
function historyOf(
  view: StateView,
  { path, versions }: ConfigSetContext,
  page: PageRequest,
): Page<HistoryView> {
  // A queued job declares its version again if the base was rolled back. Only the first version has the origin.
  const origins = new Map(
    versions.flatMap(({ job, promotedFrom }) => (promotedFrom ? [[job, { promotedFrom }]] : [])),
  )
  return pageOf(
    {
      items: versions,
      newestFirst: true,
      keyOf: ({ version }) => numberKey(version),
      view: ({ version, digest, keys, sizeBytes, deleted, atMs, by, job, message }) => ({
        path,
        version,
        digest,
        keys,
        sizeBytes,
        deleted,
        at: isoTime(atMs),
        by,
        job,
        ...(message === undefined ? {} : { message }),
        ...origins.get(job),
        ...requestField(view, job),
      }),
    },
    page,
  )
}

function configSetAt(view: StateView, path: string): ConfigSetContext {
  const set = contextAt(view, configSetAddress(path))
  if (set === undefined) throw notFound('configset', path)
  return set
}

/**
 * Returns the head of a path, or the given version. Throws `KONOR_ENGINE_NOT_FOUND` for a missing version or a
 * tombstone, and `KONOR_ENGINE_COMPACTED` for a version that is no longer retained.
 */
function versionAt(set: ConfigSetContext, version = set.head.version): VersionEntry {
  const { path, head, versions } = set
  if (version < 1 || version > head.version) {
    throw notFound('version', `${version} of ${path}`, `the latest version is ${head.version}`)
  }
  const found = versions.find(one => one.version === version)
  if (found === undefined) {
    const oldest = versions.at(-1)?.version ?? head.version
    throw new KonorError(
      'KONOR_ENGINE_COMPACTED',
      `version ${version} of ${path} is no longer retained: the oldest available version is ${oldest}`,
      { details: { path, version, oldest } },
    )
  }
  if (found.deleted) throw notFound('configset', path, `it was deleted at version ${version}`)
  return found
}
