import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { digestOf } from '../../../actors/vocabulary/canonical/digest.ts'
import { declaredDocument, declaredSet } from '../../engine/documents-to-changes.ts'
import type { SealingLeader } from '../../engine/leader.ts'
import { readerOf } from '../../governance/reader.ts'
import { schemaFor } from '../../governance/schemas.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { StateView } from '../../kernel/kernel-state.ts'
import type { Entries, ManifestDocument, PlainDocument } from '../../manifest/manifest-document.ts'
import { entryOf, misfitsOf } from '../../manifest/value-schema.ts'
import type { Clock } from '../../ports/clock.ts'
import { withBlobs } from './preview.ts'
import { breathe } from './refuse-refuted.ts'

/** How long the values that are there may be looked at: somebody waits for the answer. */
const LOOK_MS_MAX = 1_000
/** ConfigSets that one warning names, and keys of each; the rest it counts. */
const SETS_NAMED_MAX = 10
const KEYS_NAMED_MAX = 5

/** The Schemas among these documents, and the Namespaces that name schemas, that say something else than before. */
export function rulesChanged(
  view: StateView,
  documents: readonly ManifestDocument[],
): readonly PlainDocument[] {
  return documents.filter((document): document is PlainDocument => {
    if (document.kind !== 'Plain' || (document.of !== 'schema' && document.of !== 'namespace')) return false
    const before = declaredDocument(view, document.of, document.name)?.spec
    return digestOf(rulesIn(document.spec)) !== digestOf(rulesIn(before ?? {}))
  })
}

function rulesIn({ schema = null, inherit = true }: Entries): CborValue {
  return [schema, inherit]
}

/**
 * Warns of values that are declared already and do not fit what these documents ask of them. They stay as they are, and
 * so somebody has to hear of them: best the person who makes a schema stricter. Of paths that are kept from that person
 * nothing is told, and sealed values stay closed.
 */
export async function valuesThatBreak(
  context: Looking,
  principal: string,
  documents: readonly ManifestDocument[],
  rules: readonly PlainDocument[],
): Promise<readonly string[]> {
  if (rules.length === 0) return []
  try {
    return await lookThrough(context, principal, documents, rules)
  } catch (thrown) {
    // The change itself may be written down already: it is answered, whatever became of this look.
    return [`nobody knows whether the values that are there fit: ${(thrown as Error).message}`]
  }
}

interface Looking {
  readonly leader: SealingLeader
  readonly clock: Clock
}

async function lookThrough(
  { leader, clock }: Looking,
  principal: string,
  documents: readonly ManifestDocument[],
  rules: readonly PlainDocument[],
): Promise<readonly string[]> {
  const { view } = leader
  const reader = readerOf(view, principal)
  const declared = new Set(documents.flatMap(one => (one.kind === 'ConfigSet' ? [one.path] : [])))
  const paths = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ path, head }) => !head.deleted && !declared.has(path) && reader.may('viewer', path))
    .map(({ path }) => path)
  const found = new Map<string, string[]>()
  const untilMs = clock.monotonicMs() + LOOK_MS_MAX
  for (const path of paths) {
    const schema = schemaFor(view, path, documents)
    if (schema === undefined || !rules.some(rule => concerns(rule, path, schema.at))) continue
    if (clock.monotonicMs() > untilMs)
      return [...texts(found), `there was no time to hold every ConfigSet against ${schema.at}`]
    const entries = await withBlobs(leader, preparation => declaredSet(preparation, path).entries)
    const broken = misfitsOf(schema.schema, entries, entries)
    const keys = new Set(broken.map(({ pointer, message }) => (pointer === '' ? message : entryOf(pointer))))
    if (keys.size > 0)
      found.set(schema.at, [...(found.get(schema.at) ?? []), `${path} (${named([...keys], KEYS_NAMED_MAX)})`])
    await breathe()
  }
  return texts(found)
}

function concerns({ of, name }: PlainDocument, path: string, schema: string): boolean {
  return of === 'schema' ? name === schema : path === name || path.startsWith(`${name}/`)
}

function texts(found: ReadonlyMap<string, readonly string[]>): readonly string[] {
  return [...found].map(
    ([schema, sets]) =>
      `values that are there do not fit ${schema}: ${named(sets, SETS_NAMED_MAX)}. ` +
      'They stay until somebody changes them',
  )
}

/** `a, b and 3 more`. */
function named(names: readonly string[], most: number): string {
  const more = names.length - most
  return `${names.slice(0, most).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
