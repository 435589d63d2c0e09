import type { Entries } from '../../manifest/manifest-document.ts'
import type { EntryDiff } from '../../contract/diff-views.ts'
import type { Origin } from '../../../../actors/configset/statechart.ts'
import {
  type SourceGroup,
  sourceGroups,
  valueIn,
  keysText,
  sameAt,
  pinnedEntries,
  cannotPromote,
  groupLabel,
} from '../committed-values.ts'
import type { EntryChange, Promotion } from '../../contract/writes.ts'
import { type Digest, digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { Preparation } from '../preparation.ts'
import { readerOf, viewDenied } from '../../governance/reader.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Role, Reader } from '../../governance/vocabulary.ts'
import { checkPaths } from '../commands/role-checks.ts'
import { userOf } from '../../governance/user.ts'
import { KonorError, isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { contextAt } from '../../kernel/actor-record.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { NO_ENTRIES } from '../../planner/observed.ts'
import { changedKeys } from '../../manifest/edit-entries.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { mergedValue, sameValue } from '../../planner/resolve-bundle.ts'
import { hasOtherKeys, keyOfName, withPromotedPart } from './promoted-value.ts'
import { completingGroups } from '../../governance/merged-values.ts'
import { groupsLayering } from '../state-queries.ts'
import { editedSet } from './versions/edited-set.ts'
import { declaredSet } from './versions/documents-to-changes.ts'
import { versionText } from '../../../lib/text/version-text.ts'

export interface PromotionPlan {
  readonly origin: Origin
  readonly sources: readonly SourceGroup[]
  /** The values to set, as the source stores them. */
  readonly values: Entries
  /** The edit of the target. It has only the keys that differ, and its secrets are sealed for the target. */
  readonly change: Pick<EntryChange, 'path' | 'set' | 'remove' | 'from'>
  readonly changes: readonly EntryDiff[]
  readonly unchanged: number
  readonly digest: Digest
  readonly warnings: readonly string[]
}

/** One version of the source, with a group that runs it. */
interface Running extends SourceGroup {
  readonly entries: Entries
}

/** Selects committed values of one path, and returns the edit that copies them to another path. */
export function planPromotion(
  preparation: Preparation,
  principal: string,
  promotion: Promotion,
): PromotionPlan {
  const { view, seals } = preparation
  const { from, to, base } = promotion
  const reader = readerOf(view, principal)
  // Authorize first, because every later error describes the two paths.
  if (!reader.may('viewer', from)) throw viewDenied(from)
  requireRoleAt(view, principal, to, 'editor', `cannot promote to ${to}`)
  const sources = sourceGroups(view, from, reader)
  const running = runningVersions(preparation, sources)
  const selected = selectedKeys(preparation, promotion, running, reader)
  const keys = [...selected.keys()].sort()
  const committed = agreedEntries(preparation, from, running, keys, reader)
  const secrets = keys.filter(key => isSealed(valueIn(committed, key)))
  // The caller can choose a target at which it may reveal the value, so require that role here too.
  if (secrets.length > 0)
    requireRoleAt(
      view,
      principal,
      from,
      'publisher',
      `cannot promote the sealed value of ${keysText(secrets)}`,
    )
  const before = targetEntries(preparation, promotion)
  const isSame = sameAt(seals, to)
  const { copy, kept } = createValueCopier(preparation, promotion)
  const changes = keys.flatMap((key): EntryDiff[] => {
    const [value, old] = [valueIn(committed, key), valueIn(before, key)]
    const after = value === undefined ? undefined : copy(key, selected.get(key) ?? [], value, old)
    if (isSame(key, old, after) && (isSealed(old) || !isSealed(after))) return []
    const op = after === undefined ? 'removed' : old === undefined ? 'added' : 'changed'
    return [{ key, op, ...(old !== undefined && { before: old }), ...(after !== undefined && { after }) }]
  })
  const written = changes.filter(({ op }) => op !== 'removed')
  const values = Object.fromEntries(written.map(({ key }) => [key, valueIn(committed, key) ?? null]))
  const set = Object.fromEntries(written.map(({ key, after }) => [key, after ?? null]))
  const remove = changes.filter(({ op }) => op === 'removed').map(({ key }) => key)
  return {
    origin: { path: from, version: sources[0]?.pin.version ?? 0 },
    sources,
    values,
    change: { path: to, set, remove, ...(base !== undefined && { from: base }) },
    changes,
    unchanged: keys.length - changes.length,
    digest: digestOf([
      from,
      to,
      values,
      set,
      remove,
      changes.map(({ before: old }) => (old === undefined ? [] : [old])),
    ]),
    warnings: [
      ...newerValueWarnings(preparation, promotion, committed, keys),
      ...(promotion.job === undefined || kept.length === 0
        ? []
        : [`${to} keeps the keys of ${keysText(kept)} that ${from} lacks, even if the job removed them`]),
    ],
  }
}

/**
 * Returns the function that computes a key's value at the target. If a group merges the target deeply, a map merges
 * into the target's map. `kept` then collects the keys whose map has more than the source's.
 */
function createValueCopier({ view, seals }: Preparation, { from, to }: Promotion) {
  const isDeep = completingGroups(view, groupsLayering(view, to), to).some(
    ({ layering }) => layering?.merge === 'deep',
  )
  const combine = (old: CborValue | undefined, value: CborValue) => (isDeep ? mergedValue(old, value) : value)
  const kept: string[] = []
  const copy = (key: string, names: readonly string[], value: CborValue, old?: CborValue): CborValue => {
    const source = isSealed(value) ? seals.open(from, key, value) : value
    let result = old === undefined ? undefined : seals.openLayered([to], key, old)
    for (const name of names) {
      result =
        name === key
          ? combine(result, source)
          : withPromotedPart(result, source, name.slice(key.length + 1), combine)
      if (result === undefined) throw noValue(from, [name])
    }
    if (hasOtherKeys(result, source)) kept.push(key)
    const plain = result ?? null
    // A result that differs from the source contains parts of the target's secret.
    return isSealed(value) || (isSealed(old) && !sameValue(plain, source))
      ? seals.seal(to, key, plain)
      : plain
  }
  return { copy, kept }
}

function noValue(path: string, names: readonly string[]): KonorError {
  return new KonorError('KONOR_ENGINE_NOT_FOUND', `${path} has no committed value for ${keysText(names)}`, {
    details: { path },
  })
}

function requireRoleAt(view: StateView, principal: string, path: string, role: Role, what: string): void {
  if (readerOf(view, principal).may(role, path)) return
  const { message = 'permission denied', details = {} } =
    checkPaths(view, userOf(view, principal), [path], role) ?? {}
  throw new KonorError('KONOR_ENGINE_DENIED', `${what}: ${message}`, { details })
}

function runningVersions(preparation: Preparation, sources: readonly SourceGroup[]): readonly Running[] {
  return sources
    .filter(({ pin }, index) => pin.version !== sources[index - 1]?.pin.version)
    .map(source => ({ ...source, entries: pinnedEntries(preparation, source.pin) }))
}

/** Returns the selected names by key. A name is the key itself, or a part of its map such as `db.pool`. */
function selectedKeys(
  preparation: Preparation,
  { from, keys, job }: Promotion,
  running: readonly Running[],
  reader: Reader,
): ReadonlyMap<string, readonly string[]> {
  if (job !== undefined)
    return new Map(keysOfJob(preparation, from, job, running, reader).map(key => [key, [key]]))
  const committed = new Set(running.flatMap(({ entries }) => Object.keys(entries)))
  const selected = new Map<string, string[]>()
  const missing: string[] = []
  for (const name of new Set(keys ?? committed)) {
    const key = keyOfName(name, one => committed.has(one))
    if (key === undefined) missing.push(name)
    else selected.set(key, [...(selected.get(key) ?? []), name])
  }
  if (missing.length > 0) throw noValue(from, missing)
  return selected
}

/** Returns the keys that a job set or removed. Throws unless every group still has the job's values committed. */
function keysOfJob(
  preparation: Preparation,
  path: string,
  job: string,
  running: readonly Running[],
  reader: Reader,
): readonly string[] {
  const { view, seals } = preparation
  const versions = contextAt(view, configSetAddress(path))?.versions ?? []
  const made = versions.find(one => one.job === job && !one.deleted)
  if (made === undefined)
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `no retained version of ${path} comes from job ${job}`)
  const after = pinnedEntries(preparation, made)
  const edit = contextAt(view, jobAddress(job))?.edits?.find(one => one.path === path)
  const isSame = sameAt(seals, path)
  const changed = (): readonly string[] => {
    // The preceding version may have been rolled back, so prefer the version that a group ran before.
    const ran = running
      .flatMap(({ group }) => group.revisions.filter(({ outcome }) => outcome === 'committed'))
      .find(({ pins }) => (pins[path]?.version ?? Infinity) < made.version)?.pins[path]
    const preceding = versions.find(one => one.version === made.version - 1)
    if (ran === undefined && preceding === undefined && made.version > 1)
      throw cannotPromote(path, `the version before job ${job} is no longer retained, so name the keys`)
    const old = ran ?? (preceding?.deleted === false ? preceding : undefined)
    const before = old === undefined ? NO_ENTRIES : pinnedEntries(preparation, old)
    return [...changedKeys(before, after)].filter(
      key => !isSame(key, valueIn(before, key), valueIn(after, key)),
    )
  }
  const keys = [...new Set(edit === undefined ? changed() : [...edit.set, ...edit.remove])].sort()
  for (const { group, entries } of running) {
    const others = keys.filter(key => !isSame(key, valueIn(entries, key), valueIn(after, key)))
    if (others.length > 0)
      throw cannotPromote(
        path,
        `${groupLabel(reader, group.name)} does not run what job ${job} wrote to ${keysText(others)}: the change was rolled back, is still rolling out, or was replaced`,
      )
  }
  return keys
}

/** Returns the newest running entries. Throws if the groups have different values for one of the keys. */
function agreedEntries(
  { seals }: Preparation,
  path: string,
  [newest, ...older]: readonly Running[],
  keys: readonly string[],
  reader: Reader,
): Entries {
  if (newest === undefined) return NO_ENTRIES
  const isSame = sameAt(seals, path)
  for (const other of older) {
    const differing = keys.filter(
      key => !isSame(key, valueIn(newest.entries, key), valueIn(other.entries, key)),
    )
    if (differing.length === 0) continue
    const where = [newest, other].map(
      ({ group, pin }) => `${groupLabel(reader, group.name)} runs ${versionText(pin.version, pin.plus)}`,
    )
    throw cannotPromote(
      path,
      `its groups have committed different values for ${keysText(differing)}: ${where.join(', and ')}`,
    )
  }
  return newest.entries
}

function targetEntries(preparation: Preparation, { to, base }: Promotion): Entries {
  try {
    return editedSet(preparation, {
      path: to,
      set: {},
      remove: [],
      ...(base !== undefined && { from: base }),
    }).entries
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_ENGINE_VERSIONS_DIFFER')) throw thrown
    throw new KonorError(thrown.code, thrown.message.replace(/--from$/, '--base'), {
      details: thrown.details,
    })
  }
}

/** `konor config get` shows the head, so a user may expect its values. */
function newerValueWarnings(
  preparation: Preparation,
  promotion: Promotion,
  committed: Entries,
  keys: readonly string[],
): readonly string[] {
  const { from } = promotion
  const head = declaredSet(preparation, from)
  const isSame = sameAt(preparation.seals, from)
  const isAll = promotion.keys === undefined && promotion.job === undefined
  const newer = [...new Set([...keys, ...(isAll ? Object.keys(head.entries) : [])])].filter(
    key => !isSame(key, valueIn(head.entries, key), valueIn(committed, key)),
  )
  if (newer.length === 0) return []
  return [
    `version ${head.version} of ${from} changes ${keysText(newer)}, but it was rolled back or is still rolling out. Only committed values are promoted`,
  ]
}
