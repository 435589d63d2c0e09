import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { isSecretReference } from '../../../core/manifest/secret-reference.ts'
import type { GroupExplanation } from '../../../core/planner/planning.ts'
import { isMergeable, type Layer, sameValue, changedInLayers } from '../../../core/planner/resolve-bundle.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { variantsOf } from '../../../../actors/domain/layering.ts'
import { layersFor } from '../../../core/planner/resolve-variants.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import type { Preparation } from '../../../core/leader/preparation.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { hiddenChangeWarnings } from './hidden-changes.ts'
import { misspelledPath } from '../../../core/leader/prepare/checks/misspellings.ts'
import { removalWarnings } from './removal-warnings.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { PlannedHead } from '../../../core/planner/plan.ts'

const WARNINGS_MAX = 20
const KEYS_NAMED_MAX = 10
/** Maximum entries examined per change, across all its groups. */
const ENTRIES_EXAMINED_MAX = 200_000

type GroupLayers = Pick<GroupExplanation, 'before' | 'after'> & { readonly group?: string }

/** One key in one layer. */
interface Entry {
  readonly path: string
  readonly key: string
  readonly value: CborValue
}

type From = NonNullable<PreparedApply['from']>

/** Returns the warnings about the values that nodes receive after a change. Every write and preview reports these. */
export function layerWarnings(
  from: From | undefined,
  { view, seals }: Pick<Preparation, 'view' | 'seals'>,
  principal: string,
): readonly string[] {
  if (from === undefined) return []
  const reader = readerOf(view, principal)
  const [head] = from.compiled.plan.heads
  // Manifests with several documents often declare similar paths on purpose.
  const isNewPath =
    from.declared.length + (from.settled?.size ?? 0) === 1 &&
    head !== undefined &&
    head.digest !== null &&
    isFirstVersion(view, head)
  const meant = isNewPath ? misspelledPath(view, head.path, reader) : undefined
  return [
    ...(from.warnings ?? []),
    ...hiddenChangeWarnings(from.compiled.explanations, seals, reader),
    ...hiddenEditWarnings(from, reader),
    ...mapWarnings(from, seals, reader),
    ...removalWarnings(from.compiled.explanations, reader),
    ...(meant === undefined ? [] : [`no group uses the new path ${head?.path}: did you mean ${meant}?`]),
  ]
}

/** A merge keeps an edit in its ConfigSet, but can put another value of that key into a later layer. */
function hiddenEditWarnings(from: From, reader: Reader): readonly string[] {
  const edited = [...(from.merges?.values() ?? [])].filter(({ kept }) => kept.length > 0)
  const topOf = (layers: readonly Layer[], key: string): Layer | undefined =>
    layers.findLast(({ entries }) => Object.hasOwn(entries, key))
  const warnings = (edited.length === 0 ? [] : stacksOf(from)).flatMap(({ before, after }) =>
    edited.flatMap(({ path, kept }) =>
      kept.flatMap(key => {
        const [was, is] = [topOf(before, key), topOf(after, key)]
        if (was?.path !== path || is === undefined || is.path === path) return []
        const isVisible = [path, is.path].every(one => reader.may('viewer', one))
        return !isVisible || sameValue(was.entries[key] ?? null, is.entries[key] ?? null)
          ? []
          : `${is.path} now overrides the edit of ${key} in ${path}. If that edit is a kill switch, this change ends it`
      }),
    ),
  )
  return [...new Set(warnings)].slice(0, WARNINGS_MAX)
}

/** Also true for the first version after a deletion. The state may already contain the version. */
function isFirstVersion(view: Preparation['view'], { path, version }: PlannedHead): boolean {
  const versions = contextAt(view, configSetAddress(path))?.versions ?? []
  return version === 1 || versions.some(one => one.version === version - 1 && one.deleted)
}

/**
 * Warns where a change expects maps to merge. Either a later layer replaces a map and drops some of its keys, or a
 * dotted key coexists with a map of that name. Reports only conflicts that involve the change. Warnings contain no
 * values and ignore layers that the reader may not view.
 */
function mapWarnings(from: From, seals: Seals, reader: Reader): readonly string[] {
  // Keyed by the entries in conflict, so that groups with the same layers share one warning.
  const warnings = new Map<string, string>()
  let examined = 0
  for (const stack of stacksOf(from)) {
    if (examined > ENTRIES_EXAMINED_MAX || warnings.size > WARNINGS_MAX) break
    const layers = stack.after.filter(({ path }) => reader.may('viewer', path))
    const keys = conflictingKeys(changedInLayers(stack.before, stack.after), layers)
    const entries = layers.flatMap(layer => entriesIn(layer, keys))
    examined += entries.length
    const effective = new Map(entries.map(entry => [entry.key, entry]))
    const isChanged = changeTest(stack)
    const report = (one: Entry, other: Entry, describe: () => string | undefined): void => {
      const id = JSON.stringify([one.path, one.key, other.path, other.key])
      const warning = !warnings.has(id) && (isChanged(one) || isChanged(other)) ? describe() : undefined
      if (warning !== undefined) warnings.set(id, warning)
    }
    for (const entry of entries) {
      const last = effective.get(entry.key) ?? entry
      const isDeep = stack.after[0]?.isDeep === true
      if (last !== entry)
        // In a deep merge, any later layer can cut a map off.
        for (const later of isDeep ? entriesAfter(entry, layers) : [last])
          report(entry, later, () => lostKeysText(seals, entry, later, { group: stack.group, isDeep }))
      else
        for (const map of mapsAbove(entry.key, effective)) report(entry, map, () => dottedKeyText(entry, map))
    }
  }
  const shown = [...warnings.values()].slice(0, WARNINGS_MAX)
  return warnings.size > WARNINGS_MAX ? [...shown, 'more warnings about maps are not shown'] : shown
}

/** The layers of each group in the plan, and each changed ConfigSet that none of those groups layers. */
function stacksOf({ declared, compiled }: From): readonly GroupLayers[] {
  const unlayered = new Set(compiled.plan.heads.map(({ path }) => path))
  for (const { after } of compiled.explanations) for (const { path } of after) unlayered.delete(path)
  const sets = declared
    .filter(document => document.kind === 'ConfigSet')
    .filter(({ path }) => unlayered.has(path))
  const distinct = new Map<GroupExplanation['diff'], GroupExplanation>()
  for (const one of compiled.explanations) if (!distinct.has(one.diff)) distinct.set(one.diff, one)
  const variants = [...distinct.values()].flatMap(({ group, before, after, layering }) =>
    [...variantsOf(layering).values()].map(labels => ({
      group,
      before: layersFor({ layers: before, layering, seals: undefined }, labels),
      after: layersFor({ layers: after, layering, seals: undefined }, labels),
    })),
  )
  return [...variants, ...sets.map(set => ({ before: [], after: [set] }))]
}

/** Returns the keys that can conflict with the changed ones: the same keys, their prefixes, and keys below a map. */
function conflictingKeys(
  changed: ReadonlySet<string> | undefined,
  layers: readonly Layer[],
): readonly string[] | undefined {
  if (changed === undefined) return undefined
  const maps = new Set(
    [...changed].filter(key => layers.some(({ entries }) => isMergeable(entries[key] ?? null))),
  )
  const all = maps.size === 0 ? [] : layers.flatMap(({ entries }) => Object.keys(entries))
  const below = all.filter(key => prefixesOf(key).some(prefix => maps.has(prefix)))
  return [...new Set([...changed, ...below].flatMap(key => [...prefixesOf(key), key]))]
}

/** For `a.b.c`: `a` and `a.b`. */
function prefixesOf(key: string): string[] {
  return key.includes('.') ? [...key.matchAll(/\./g)].map(({ index }) => key.slice(0, index)) : []
}

function entriesIn({ path, entries }: Layer, keys: readonly string[] = Object.keys(entries)): Entry[] {
  return keys.flatMap(key =>
    Object.hasOwn(entries, key) ? [{ path, key, value: entries[key] ?? null }] : [],
  )
}

/** An entry has changed if it is new, if it has another value, or if the layers were reordered. */
function changeTest({ before, after }: GroupLayers): (entry: Entry) => boolean {
  const old = new Map(before.map(({ path, entries }) => [path, entries]))
  const order = after.map(({ path }) => path).filter(path => old.has(path))
  const isReordered = before
    .filter(({ path }) => order.includes(path))
    .some(({ path }, at) => path !== order[at])
  return ({ path, key, value }) => {
    const entries = old.get(path) ?? {}
    return isReordered || !Object.hasOwn(entries, key) || !sameValue(entries[key] ?? null, value)
  }
}

function entriesAfter({ path, key }: Entry, layers: readonly Layer[]): Entry[] {
  return layers.slice(layers.findIndex(one => one.path === path) + 1).flatMap(one => entriesIn(one, [key]))
}

function lostKeysText(
  seals: Seals,
  earlier: Entry,
  later: Entry,
  { group, isDeep }: { readonly group: string | undefined; readonly isDeep: boolean },
): string | undefined {
  const open = ({ path, key, value }: Entry): CborValue => seals.openLayered([path], key, value)
  const [below, above] = [open(earlier), open(later)]
  const lost = lostKeys(below, above, earlier.key, isDeep)
  if (lost.length === 0) return undefined
  const isSecret = isSealed(earlier.value) || isSealed(later.value)
  const loss = `so group ${group} does not receive ${isSecret ? 'some of its keys' : formatNames(lost, KEYS_NAMED_MAX)}`
  const start = `${later.key} in ${later.path} replaces`
  if (isDeep || !isMergeable(above))
    return `${start} a map from ${earlier.path} with a value that is not a map, ${loss}. To keep them, remove that value from ${later.path}`
  return (
    `${start} the whole map from ${earlier.path}, ${loss}. Set merge: deep in the group, repeat these keys in ` +
    `${later.path}, or use dotted keys in both layers (konor config import --nested dots)`
  )
}

/** The keys of a map, at any depth, that its replacement lacks. A secret may contain any key. */
function lostKeys(earlier: CborValue, later: CborValue, name: string, isDeep: boolean): string[] {
  if (!isMergeable(earlier) || isSealed(later) || isSecretReference(later)) return []
  return Object.entries(earlier).flatMap(([key, value]) => {
    if (!isMergeable(later)) return [`${name}.${key}`]
    if (Object.hasOwn(later, key)) return lostKeys(value, later[key] ?? null, `${name}.${key}`, isDeep)
    return isDeep ? [] : [`${name}.${key}`]
  })
}

/** For `a.b.c`: the entries `a` and `a.b`, where they are maps. */
function mapsAbove(key: string, effective: ReadonlyMap<string, Entry>): Entry[] {
  return prefixesOf(key).flatMap(prefix => {
    const entry = effective.get(prefix)
    return entry !== undefined && isMergeable(entry.value) ? [entry] : []
  })
}

function dottedKeyText(dotted: Entry, map: Entry): string {
  return (
    `${dotted.key} in ${dotted.path} is a separate key: it does not change the map ${map.key} in ${map.path}. ` +
    `Set the whole map ${map.key}, or replace it with dotted keys`
  )
}
