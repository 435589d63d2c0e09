import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { variantsOf } from '../../../../actors/domain/layering.ts'
import type { Reader } from '../../../core/governance/vocabulary.ts'
import { valueIn } from '../../../core/leader/committed-values.ts'
import { changedKeys } from '../../../core/manifest/edit-entries.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import type { GroupExplanation } from '../../../core/planner/planning.ts'
import { isMergeable, type Layer, layerEntries, sameValue } from '../../../core/planner/resolve-bundle.ts'
import { layersFor } from '../../../core/planner/resolve-variants.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import { whereField } from '../reads/revision-layers.ts'

const WARNINGS_MAX = 20
const NAMED_MAX = 10
/** Maximum number of changed keys examined per job, across all variants of its groups. */
const KEYS_EXAMINED_MAX = 200_000

type Value = CborValue | undefined

/** One key of a layer, decrypted. */
interface Change {
  readonly key: string
  readonly before: Value
  readonly after: Value
  readonly isSecret: boolean
}

/** Names the changes that some nodes do not receive, with the later layer that hides them. */
export function hiddenChangeWarnings(
  explanations: readonly GroupExplanation[],
  seals: Seals,
  reader: Pick<Reader, 'may' | 'mayList'>,
): readonly string[] {
  // Keyed by the text, so that groups with the same layers share one warning.
  const groups = new Map<string, Set<string>>()
  let examined = 0
  const textsOf = ({ before, after, layering }: GroupExplanation): readonly string[] => {
    const changes = new Map(after.map(layer => [layer.path, changesIn(seals, before, layer)]))
    return [...variantsOf(layering).values()].flatMap(labels => {
      const layers = layersFor({ layers: after, layering, seals }, labels)
      return layers.flatMap(({ path }, index) => {
        const own = reader.may('viewer', path) ? (changes.get(path) ?? []) : []
        examined += own.length
        return [...hiddenBy(seals, layers.slice(index), own)].flatMap(([hidingPath, keys]) => {
          if (!reader.may('viewer', hidingPath)) return []
          const { where: nodes = '' } = whereField(layering, hidingPath)
          return `${hidingPath} hides the change of ${formatNames(keys, NAMED_MAX)} in ${path}${nodes && ` on the nodes with ${nodes}`}`
        })
      })
    })
  }
  const known = new Map<GroupExplanation['diff'], readonly string[]>()
  for (const explanation of explanations) {
    const { group, after, diff } = explanation
    if (examined > KEYS_EXAMINED_MAX) break
    if (after.length < 2 || !reader.mayList(groupAddress(group))) continue
    const texts = known.get(diff) ?? textsOf(explanation)
    known.set(diff, texts)
    for (const text of texts) groups.set(text, (groups.get(text) ?? new Set<string>()).add(group))
  }
  const shown = [...groups]
    .slice(0, WARNINGS_MAX)
    .map(
      ([text, names]) => `${text} in group${names.size > 1 ? 's' : ''} ${formatNames([...names], NAMED_MAX)}`,
    )
  const isCut = groups.size > WARNINGS_MAX || examined > KEYS_EXAMINED_MAX
  return isCut ? [...shown, 'later layers may hide more changes than these warnings name'] : shown
}

/** A layer that is new to the group has no changes, because later layers are meant to override it. */
function changesIn(seals: Seals, earlier: readonly Layer[], { path, entries }: Layer): readonly Change[] {
  const old = earlier.find(layer => layer.path === path)?.entries
  if (old === undefined) return []
  return [...changedKeys(old, entries)].flatMap(key => {
    const [before, after] = [decryptedValue(seals, path, old, key), decryptedValue(seals, path, entries, key)]
    const isSecret = isSealed(valueIn(old, key)) || isSealed(valueIn(entries, key))
    return isSame(before, after) ? [] : { key, before, after, isSecret }
  })
}

/** Returns the hidden parts of the first layer's changes, by the last layer that sets them. */
function hiddenBy(
  seals: Seals,
  layers: readonly Layer[],
  changes: readonly Change[],
): ReadonlyMap<string, readonly string[]> {
  const hidden = new Map<string, Set<string>>()
  const isDeep = layers[0]?.isDeep === true
  for (const change of changes) {
    const { key, isSecret } = change
    const setting = layers.filter(({ entries }, at) => at === 0 || Object.hasOwn(entries, key))
    if (setting.length === 1) continue
    const plain = setting.map(({ path, entries }) => {
      const value = decryptedValue(seals, path, entries, key)
      return { path, isDeep, entries: value === undefined ? {} : { [key]: value } }
    })
    const effective = layerEntries(plain).get(key)?.value
    const hasSecret = isSecret || setting.some(({ entries }) => isSealed(entries[key]))
    for (const steps of isDeep ? changedParts(change.before, change.after) : [[]]) {
      const hidingPath = plain.slice(1).findLast(({ entries }) => covers(entries[key], steps))?.path
      // The warning must not reveal whether a value equals a secret.
      const isDelivered = !hasSecret && isSame(partOf(effective, steps), partOf(change.after, steps))
      const isMerged = isDeep && [effective, change.after].every(one => isMergeable(partOf(one, steps)))
      if (hidingPath === undefined || isDelivered || isMerged) continue
      const name = hasSecret ? key : [key, ...steps].join('.')
      hidden.set(hidingPath, (hidden.get(hidingPath) ?? new Set<string>()).add(name))
    }
  }
  return new Map([...hidden].map(([path, keys]) => [path, [...keys]]))
}

/** Returns the steps to each innermost value that differs. */
function changedParts(before: Value, after: Value): readonly (readonly string[])[] {
  if (isSame(before, after)) return []
  const old = isMergeable(before) ? before : {}
  const current = after ?? (after === undefined && isMergeable(before) ? {} : null)
  if (!isMergeable(current)) return [[]]
  return [...new Set([...Object.keys(old), ...Object.keys(current)])].flatMap(key =>
    changedParts(valueIn(old, key), valueIn(current, key)).map(steps => [key, ...steps]),
  )
}

/** Whether a value sets this part, or replaces a map that contains it. */
function covers(value: Value, [step, ...rest]: readonly string[]): boolean {
  return step === undefined || !isMergeable(value) ? value !== undefined : covers(valueIn(value, step), rest)
}

function partOf(value: Value, steps: readonly string[]): Value {
  return steps.reduce<Value>((one, step) => (isMergeable(one) ? valueIn(one, step) : undefined), value)
}

function decryptedValue(seals: Seals, path: string, entries: Entries, key: string): Value {
  const value = valueIn(entries, key)
  return value === undefined ? undefined : seals.openLayered([path], key, value)
}

function isSame(one: Value, other: Value): boolean {
  return one === undefined || other === undefined ? one === other : sameValue(one, other)
}
