import { type SchemaAt, schemaFor } from '../../governance/schemas.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Entries } from '../../manifest/manifest-document.ts'
import { hasNotes, notesOf } from '../../manifest/schema-notes.ts'
import { entryOf, misfitsOf } from '../../manifest/value-schema.ts'
import { isSealed } from '../../sealing/sealed-value.ts'

const DAY_MS = 24 * 60 * 60 * 1_000

/** Key → what its schema has against the value that is there. */
export type Warnings = Readonly<Record<string, string>>

/** The wall time of the version in which a key got its value. */
export type ChangedAtMs = (key: string) => number

/** Entries that are too old for their schema, or that should be sealed and are plain: a person has to change them. */
export function valueWarnings(
  view: StateView,
  path: string,
  entries: Entries,
  changedAtMs: ChangedAtMs,
  nowMs: number,
): Warnings {
  const schema = schemaFor(view, path)?.schema
  if (schema === undefined || !hasNotes(schema)) return {}
  const found = Object.entries(entries).flatMap(([key, value]) => {
    const { isEncrypted, rotationDays } = notesOf(schema, key)
    const days = Math.floor((nowMs - changedAtMs(key)) / DAY_MS)
    const texts = [
      ...(isEncrypted && !isSealed(value)
        ? ['is plain, from before its schema sealed it: change it, the history keeps the old one']
        : []),
      ...(rotationDays !== undefined && days >= rotationDays
        ? [`is ${days} days old, and its schema wants a new one every ${rotationDays} days`]
        : []),
    ]
    return texts.length === 0 ? [] : [[key, texts.join('; ')] as const]
  })
  return Object.fromEntries(found)
}

/** Entries are held against a schema once, however often people look: that may take long. */
const looked = new WeakMap<Entries, { readonly schema: SchemaAt['schema']; readonly misfits: Warnings }>()

/**
 * All entries of a path that do not fit its schema, since it became stricter after they were declared. What is missing
 * stands under the path of the schema.
 */
export function misfitWarnings(view: StateView, path: string, entries: Entries): Warnings {
  const found = schemaFor(view, path)
  if (found === undefined) return {}
  const known = looked.get(entries)
  if (known?.schema === found.schema) return known.misfits
  const misfits = Object.fromEntries(
    misfitsOf(found.schema, entries, entries).map(({ pointer, message }) =>
      pointer === '' ? [found.at, message] : [entryOf(pointer), `does not fit ${found.at}: ${message}`],
    ),
  )
  looked.set(entries, { schema: found.schema, misfits })
  return misfits
}
