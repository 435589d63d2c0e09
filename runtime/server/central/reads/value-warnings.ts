import { type SchemaAt, schemaFor } from '../../../core/governance/schemas.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Evaluator, Task, TaskKind, TaskOutput } from '../../../core/manifest/evaluation.ts'
import type { Entries } from '../../../core/manifest/manifest-document.ts'
import { type EntryAnnotations, hasAnnotations } from '../../../core/manifest/schema-annotations.ts'
import { entryOf } from '../../../core/manifest/value-schema.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { configSetAddress } from '../../../../actors/domain/address.ts'
import {
  completingGroups,
  completedEntriesByVariant,
  unresolvedProblems,
  variantsWithLayer,
  withinLimits,
} from '../../../core/governance/merged-values.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import { groupsLayering } from '../../../core/leader/state-queries.ts'
import type { Problem } from '../../../core/manifest/problems.ts'
import type { Seals } from '../../../lib/sealing/seals.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'

const DAY_MS = 24 * 60 * 60 * 1_000

/** Schema warnings by key. */
export type Warnings = Readonly<Record<string, string>>

/** Returns the wall clock time from which the age of a key's value counts. */
export type SetAtMs = (key: string) => Promise<number>

export interface SchemaReading {
  readonly view: StateView
  readonly evaluator: Evaluator
  readonly blobs: DecodedBlobs
  readonly seals?: Seals | undefined
}

type Cache<Kind extends TaskKind> = WeakMap<
  Entries,
  { readonly schema: SchemaAt['schema']; readonly output: Promise<TaskOutput<Kind>> }
>

const cachedAnnotations: Cache<'notes'> = new WeakMap()
const cachedViolations: Cache<'misfits'> = new WeakMap()

/** Warns about entries that are overdue for rotation, or stored as plaintext although the schema requires sealing. */
export async function valueWarnings(
  reading: SchemaReading,
  path: string,
  entries: Entries,
  setAtMs: SetAtMs,
  nowMs: number,
): Promise<Warnings> {
  const notes = await annotationsOf(reading, path, entries)
  const rotations = new Map((await rotationsOf(reading, path, entries, setAtMs)).map(one => [one.key, one]))
  const found = Object.entries(entries).flatMap(([key, value], index) => {
    const { days, dueMs } = rotations.get(key) ?? { days: 0, dueMs: Infinity }
    const ageDays = days + Math.floor((nowMs - dueMs) / DAY_MS)
    const texts = [
      ...(notes[index]?.isEncrypted && !isSealed(value)
        ? [
            'was stored as plaintext before its schema required sealing: change the value, because the old one remains in the history',
          ]
        : []),
      ...(dueMs <= nowMs
        ? [`is ${ageDays} days old, but its schema requires rotation every ${days} days`]
        : []),
    ]
    return texts.length === 0 ? [] : [[key, texts.join('; ')] as const]
  })
  return Object.fromEntries(found)
}

/** A key that its schema wants rotated every `days`, and the wall time at which that is due. */
export interface Rotation {
  readonly key: string
  readonly days: number
  readonly dueMs: number
}

export async function rotationsOf(
  reading: SchemaReading,
  path: string,
  entries: Entries,
  setAtMs: SetAtMs,
): Promise<readonly Rotation[]> {
  const notes = await annotationsOf(reading, path, entries)
  const rotations = []
  for (const [index, key] of Object.keys(entries).entries()) {
    const days = notes[index]?.rotationDays
    if (days !== undefined) rotations.push({ key, days, dueMs: (await setAtMs(key)) + days * DAY_MS })
  }
  return rotations
}

/** Returns the annotations in the order of the entries. The list is empty if the schema has none. */
async function annotationsOf(
  { view, evaluator }: SchemaReading,
  path: string,
  entries: Entries,
): Promise<readonly EntryAnnotations[]> {
  const schema = schemaFor(view, path)?.schema
  if (schema === undefined || !hasAnnotations(schema)) return []
  const task = { kind: 'notes', input: { schema, keys: Object.keys(entries) } } as const
  const notes = await evaluateOnce(evaluator, cachedAnnotations, { path, entries }, task)
  return 'exceeded' in notes ? [] : notes
}

/**
 * Warns about entries that violate a schema that became stricter after they were declared. Missing entries are
 * reported under the schema's path.
 */
export async function violationWarnings(
  reading: SchemaReading,
  path: string,
  entries: Entries,
): Promise<Warnings> {
  const { view, evaluator } = reading
  const found = schemaFor(view, path)
  if (found === undefined) return {}
  const task = { kind: 'misfits', input: { schema: found.schema, entries, before: entries } } as const
  const own = await evaluateOnce(evaluator, cachedViolations, { path, entries }, task)
  const violations =
    own.length === 0 ? own : unresolvedProblems(own, await violationsByVariant(reading, found, path, entries))
  return Object.fromEntries(
    violations.map(({ pointer, message }) =>
      pointer === ''
        ? [found.at, message]
        : [entryOf(pointer), `does not match schema ${found.at}: ${message}`],
    ),
  )
}

/** Validates the entries together with the heads of the other layers, once per variant. */
async function violationsByVariant(
  { view, evaluator, blobs, seals }: SchemaReading,
  { at, schema }: SchemaAt,
  path: string,
  entries: Entries,
): Promise<readonly (readonly Problem[])[]> {
  const variants = variantsWithLayer(completingGroups(view, groupsLayering(view, path), path), path)
  if (variants.some(({ paths }) => paths.length === 1)) return []
  const heads = await Promise.all(
    [...new Set(variants.flatMap(({ paths }) => paths))].map(async one => {
      const head = contextAt(view, configSetAddress(one))?.head
      const stored = head === undefined || head.deleted ? {} : await blobs.get(head.digest)
      return [one, stored] as const
    }),
  )
  const layers = new Map(heads)
  const storedAt = (one: string): Entries => layers.get(one) ?? {}
  // A schema must reveal nothing about the sealed values of other schemas.
  const entriesAt = (one: string): Entries =>
    seals !== undefined && schemaFor(view, one)?.at === at
      ? seals.openKnown(one, storedAt(one))
      : storedAt(one)
  const evaluate = evaluator.forRequest(ownerOf(path))
  const found: (readonly Problem[])[] = []
  for (const one of completedEntriesByVariant(withinLimits(variants, storedAt), entries, entriesAt))
    found.push(await evaluate({ kind: 'misfits', input: { schema, entries: one, before: one } }))
  return found
}

function ownerOf(path: string): string {
  return path.split('/', 2).join('/')
}

/** Caches one evaluation per entries and schema. Reads under one top-level path share a sandbox queue. */
function evaluateOnce<Kind extends 'notes' | 'misfits'>(
  evaluator: Evaluator,
  cache: Cache<Kind>,
  { path, entries }: { readonly path: string; readonly entries: Entries },
  task: Task<Kind>,
): Promise<TaskOutput<Kind>> {
  const { schema } = task.input
  const known = cache.get(entries)
  if (known?.schema === schema) return known.output
  const output = evaluator.forRequest(ownerOf(path))(task)
  cache.set(entries, { schema, output })
  output.catch(() => cache.delete(entries))
  return output
}
