// Enforces `x-confman-max-change`, and refuses broken values. Only a write runs this check, so the gate never fails a
// queued job because of it.

import { type CborValue, isCborMap } from '../../../../../actors/domain/canonical/cbor-value.ts'
import { KonorError } from '../../../../../actors/domain/errors/konor-error.ts'
import type { Pin } from '../../../../../actors/domain/revision.ts'
import type { JobInput } from '../../../../../actors/job/context.ts'
import { shellWord } from '../../../../lib/text/shell-word.ts'
import { schemaFor } from '../../../governance/schemas.ts'
import { changeLimitOf, hasChangeLimit, memberSchemas } from '../../../manifest/change-limits.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Schema } from '../../../manifest/json-schema.ts'
import type { ConfigSetDocument, Entries, ManifestDocument } from '../../../manifest/manifest-document.ts'
import { MAX_CHANGE } from '../../../manifest/schema-annotations.ts'
import { withinTime } from '../../../manifest/time-limit.ts'
import { CHECK_MS_MAX } from '../../../manifest/value-schema.ts'
import { isMergeable, sameValue } from '../../../planner/resolve-bundle.ts'
import { MANIFEST_ACTIONS, PROMOTE_ACTION } from '../../commands/declare-body.ts'
import { keysText, pinnedEntries, valueIn } from '../../committed-values.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { groupsLayering } from '../../state-queries.ts'
import { agreedBaseline, baselineOf } from '../versions/baseline.ts'
import { declaredSet } from '../versions/documents-to-changes.ts'
import type { PathRequest } from '../versions/edited-set.ts'
import { emptiedText, unparsedText } from './broken-values.ts'
import { sizeChangeText, sizeOf, type ValueSize } from './value-size.ts'
import { mitigationOfRevision } from '../../mitigation.ts'

/** The actions whose values a user or a generator has just written. Undos and retries have other actions. */
const WRITES: ReadonlySet<string> = new Set([...MANIFEST_ACTIONS, 'config.change', PROMOTE_ACTION])
/** The most jumps that one error describes. It names the flags of all. */
const DESCRIBED_MAX = 5
/** Each committed version is a blob to load, and a generator commits many. */
const COMMITTED_MAX = 10
/** A shorter line is a name or an address, whose length means nothing. */
const LONG_LINE_MIN = 200

interface Write {
  readonly request: JobRequest
  readonly given: readonly ManifestDocument[]
  /** The documents after merging and sealing. */
  readonly declared: readonly ManifestDocument[]
  readonly pathRequests: readonly PathRequest[]
  readonly lastManifest: (path: string) => Entries | undefined
}

/** Without steps, it is the whole ConfigSet. */
interface Changed {
  readonly steps: readonly string[]
  readonly before: CborValue | undefined
  readonly after: CborValue | undefined
}

interface Limited extends Changed {
  readonly percent: number
}

interface Jump {
  /** What `allowJump` must contain: a top-level key, or the path for a limit on the whole ConfigSet. */
  readonly name: string
  readonly text: string
}

/** Throws `KONOR_ENGINE_SIZE_JUMP` for a jump that the caller did not allow. Warns about misspelled keys. */
export function refuseJumps(
  preparation: Preparation,
  write: Write,
  changedPaths: ReadonlySet<string>,
  immediate: JobInput['immediate'],
): readonly string[] {
  const { action, options, review } = write.request
  // A submitted request has passed this check, and it is stale once another job changes its keys.
  if (!WRITES.has(action) || review !== undefined || immediate !== undefined || options.urgent === true)
    return []
  const { allowJump = [] } = options
  const jumps = write.declared
    .flatMap(one =>
      one.kind === 'ConfigSet' && changedPaths.has(one.path) ? jumpsIn(preparation, write, one) : [],
    )
    .filter(({ name }) => !allowJump.includes(name))
  const unknown = allowJump.filter(name => !isKnown(preparation, write, name))
  const warnings = unknown.length > 0 ? [`--allow-jump ${keysText(unknown)} names no key of this change`] : []
  if (jumps.length === 0) return warnings
  const names = [...new Set(jumps.map(({ name }) => name))]
  const sentences = [
    ...jumps.slice(0, DESCRIBED_MAX).map(({ text }) => text),
    ...(jumps.length > DESCRIBED_MAX ? [`${jumps.length - DESCRIBED_MAX} more values jump`] : []),
    ...warnings,
  ]
  const flags = names.map(name => `--allow-jump ${shellWord(name)}`).join(' ')
  throw new KonorError(
    'KONOR_ENGINE_SIZE_JUMP',
    `${sentences.join('; ')}. If this is intended, add ${flags}`,
    {
      details: { allowJump: names },
    },
  )
}

function isKnown(preparation: Preparation, { given }: Write, name: string): boolean {
  return given.some(
    one =>
      one.kind === 'ConfigSet' &&
      (one.path === name ||
        Object.hasOwn(one.entries, name) ||
        Object.hasOwn(declaredSet(preparation, one.path).entries, name)),
  )
}

function jumpsIn(
  preparation: Preparation,
  write: Write,
  { path, entries }: ConfigSetDocument,
): readonly Jump[] {
  const head = declaredSet(preparation, path)
  if (head.deleted) return []
  // An edit starts from the running values, so its other keys can differ from a head that was rolled back.
  const edit = write.pathRequests.find(one => one.path === path)?.edit
  const keys = edit ? [...edit.set, ...edit.remove] : [...changedKeys(head.entries, entries)]
  // The head can still have a value that was rolled back.
  const baseline = agreedBaseline(() => baselineOf(preparation, path, {})) ?? head.entries
  const whole = { steps: [], before: baseline, after: entries }
  const { jumps, limitedKeys } = schemaJumps(preparation, write, path, whole, keys)
  const broken = keys.flatMap((key): Jump | [] => {
    const [before, after] = [valueIn(baseline, key), valueIn(entries, key)]
    if (before === undefined || after === undefined) return []
    const text =
      (limitedKeys.has(key) ? undefined : emptiedText(before, after)) ??
      unparsedText(preparation.evaluate, key, before, after)
    const value = { steps: [key], before, after }
    if (
      text === undefined ||
      isResubmitted(write, path, value) ||
      wasCommitted(preparation, path, value, true)
    )
      return []
    return { name: key, text: `${key} in ${path} ${text}` }
  })
  return [...jumps, ...broken]
}

/** A Schema's limit for a key replaces the default one. */
function schemaJumps(
  preparation: Preparation,
  write: Write,
  path: string,
  whole: Changed,
  keys: readonly string[],
): { readonly jumps: readonly Jump[]; readonly limitedKeys: ReadonlySet<string> } {
  const found = schemaFor(preparation.view, path, write.declared)
  if (found === undefined || !hasChangeLimit(found.schema)) return { jumps: [], limitedKeys: new Set() }
  const { schema } = found
  const limited = withinTime(CHECK_MS_MAX, () => limitedValues(schema, [schema], whole, keys))
  if (limited === undefined)
    throw new KonorError(
      'KONOR_ENGINE_INVALID',
      `schema ${found.at} takes too long: check it for a slow pattern`,
    )
  const jumps = limited.flatMap(one => {
    const { steps, percent } = one
    const [before, after] = longLineSizes(one) ?? [measure(one.before, steps), measure(one.after, steps)]
    if (before === undefined || after === undefined) return []
    // A percentage has two decimals at most, so these integers compare exactly.
    if (Math.abs(after.count - before.count) * 10_000 <= before.count * Math.round(percent * 100)) return []
    if (isResubmitted(write, path, one) || wasCommitted(preparation, path, one, after.count === 0)) return []
    const subject = steps.length === 0 ? path : `${steps.join('.')} in ${path}`
    return {
      name: steps[0] ?? path,
      text: `${subject} ${sizeChangeText(before, after)}, but schema ${found.at} has ${MAX_CHANGE}: ${percent}%`,
    }
  })
  return { jumps, limitedKeys: new Set(limited.flatMap(({ steps }) => (steps.length === 1 ? steps : []))) }
}

/** Visits only the members that existed before, because a first value is exempt. */
function limitedValues(
  root: Schema,
  nodes: readonly unknown[],
  value: Changed,
  keys?: readonly string[],
): readonly Limited[] {
  const { steps, before, after } = value
  if (!hasChangeLimit(root, nodes) || isOpaque(after, steps)) return []
  const percent = changeLimitOf(root, nodes)
  const members = isCborMap(before) && !isOpaque(before, steps) ? (keys ?? Object.keys(before)) : []
  const inside = members.flatMap(key => {
    const member = { steps: [...steps, key], before: valueAt(before, [key]), after: valueAt(after, [key]) }
    return member.before === undefined ? [] : limitedValues(root, memberSchemas(root, nodes, key), member)
  })
  return percent === undefined ? inside : [{ ...value, percent }, ...inside]
}

/** Whether a value is sealed, a reference or a flag. Its stored form does not have its size. */
function isOpaque(value: CborValue | undefined, steps: readonly string[]): boolean {
  return steps.length > 0 && isCborMap(value) && !isMergeable(value)
}

/** Minified JSON has one line, whatever it contains. */
function longLineSizes({ before, after }: Limited): readonly [ValueSize, ValueSize] | undefined {
  if (typeof before !== 'string' || typeof after !== 'string' || before.length < LONG_LINE_MIN)
    return undefined
  if (sizeOf(before)?.count !== 1 || sizeOf(after)?.count !== 1) return undefined
  return [
    { count: before.length, unit: 'character' },
    { count: after.length, unit: 'character' },
  ]
}

/** A number or a boolean counts as empty, so that it cannot replace a list unnoticed. */
function measure(value: CborValue | undefined, steps: readonly string[]): ValueSize | undefined {
  if (steps.length === 0) return { count: Object.keys(value as Entries).length, unit: 'key' }
  return isOpaque(value, steps) ? undefined : (sizeOf(value) ?? { count: 0 })
}

function valueAt(value: CborValue | undefined, steps: readonly string[]): CborValue | undefined {
  return steps.reduce((at, step) => (isCborMap(at) ? valueIn(at, step) : undefined), value)
}

/**
 * Most lists were empty once. An empty value therefore counts only while a group still runs it.
 * A value that an undo removed does not count, because a broken generator writes it again.
 */
function wasCommitted(preparation: Preparation, path: string, limited: Changed, isEmpty: boolean): boolean {
  const groups = groupsLayering(preparation.view, path)
  const histories = (isEmpty ? [] : groups).map(({ revisions }) =>
    revisions.filter(({ outcome }) => outcome === 'committed'),
  )
  const earlier = histories
    .flat()
    .flatMap(revision => revision.pins[path] ?? [])
    .sort((a, b) => b.version - a.version)
  const running = groups.flatMap(({ committed }) => committed?.pins[path] ?? [])
  const matching = distinctPins([...running, ...distinctPins(earlier).slice(0, COMMITTED_MAX)]).filter(pin =>
    hasValue(pinnedEntries(preparation, pin), limited),
  )
  const matches = (pin: Pin | undefined): boolean => matching.some(({ digest }) => digest === pin?.digest)
  return (
    running.some(matches) ||
    histories.some(history => {
      // A history lists the newest revision first.
      const newest = history.findIndex(({ pins }) => matches(pins[path]))
      const next = history[newest - 1]
      return newest !== -1 && (next === undefined || !mitigationOfRevision(preparation.view, next).isUndo)
    })
  )
}

function distinctPins(pins: readonly Pin[]): readonly Pin[] {
  return [...new Map(pins.map(pin => [pin.digest, pin])).values()]
}

/** A merge that repeats a value of the last manifest retries that value, which has passed this check. */
function isResubmitted({ request, lastManifest }: Write, path: string, limited: Changed): boolean {
  const last = request.options.keepEdits === true ? lastManifest(path) : undefined
  return last !== undefined && hasValue(last, limited)
}

function hasValue(entries: Entries, { steps, after }: Changed): boolean {
  const value = valueAt(entries, steps)
  return value === undefined || after === undefined ? value === after : sameValue(value, after)
}
