import type { DiffView, JobView } from '../../../core/contract/views.ts'
import { declaredSet, documentDigest } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import type { SealingLeader, Leader } from '../../../core/leader/leader.ts'
import { jobsChanging, versionOfJob } from '../../../core/leader/job-scope.ts'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import { readerOf } from '../../../core/governance/reader.ts'
import { schemaFor } from '../../../core/governance/schemas.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { Entries, ManifestDocument, PlainDocument } from '../../../core/manifest/manifest-document.ts'
import { entryOf } from '../../../core/manifest/value-schema.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { formatNames } from '../../../lib/text/format-names.ts'
import type { PreparedApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { withBlobs } from './preview.ts'
import { yieldToEventLoop } from './refuse-refuted.ts'
import { SchemaCheck } from '../../../core/leader/prepare/checks/schema-check.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'

/** Maximum keys named per warning. */
const NAMED_MAX = 20
/** Entries scanned before yielding to the event loop. */
const SCAN_BATCH_SIZE = 500

interface SetOf {
  readonly path: string
  readonly entries: Readonly<Record<string, unknown>>
}

/** A job does not wait for a path that it leaves unchanged, even if an earlier job has not yet delivered that path. */
export function undeliveredPathWarnings(
  view: StateView,
  job: JobView,
  paths: readonly string[],
): readonly string[] {
  return paths
    .flatMap(path => {
      const open = jobsChanging(view, path)
      const isOwn = versionOfJob(view, job.id, path) !== undefined || open.some(({ id }) => id === job.id)
      return isOwn ? [] : open.map(({ id }) => ({ path, id }))
    })
    .slice(0, NAMED_MAX)
    .map(
      ({ path, id }) =>
        `${path} is unchanged, but job ${id} is still delivering an earlier change of it: to wait for that job, run konor wait job/${id} --for=committed`,
    )
}

/** A file that is submitted again has the same entries, because its documents are cached. */
const withoutSecrets = new WeakSet<SetOf['entries']>()

/** Returns one warning per path for unsealed entries that look like secrets. */
export async function plainSecrets(sets: readonly SetOf[]): Promise<readonly string[]> {
  return (await setsWithSecrets(sets)).map(({ path, keys }) => warningOf(path, keys))
}

async function setsWithSecrets(sets: readonly SetOf[]): Promise<(SetOf & { readonly keys: string[] })[]> {
  const found = []
  let scanned = 0
  for (const { path, entries } of sets) {
    if (withoutSecrets.has(entries)) continue
    const keys: string[] = []
    for (const [key, value] of Object.entries(entries)) {
      if (isLikelySecret(key, value)) keys.push(key)
      if (++scanned % SCAN_BATCH_SIZE === 0) await yieldToEventLoop()
    }
    if (keys.length > 0) found.push({ path, entries, keys })
    else withoutSecrets.add(entries)
  }
  return found
}

/** Like `plainSecrets`, for entries that were just written. Skips those that ended up sealed. */
export async function remainingPlainSecrets(
  leader: SealingLeader,
  written: readonly SetOf[],
): Promise<readonly string[]> {
  const left: SetOf[] = []
  for (const { path, entries } of await setsWithSecrets(written)) {
    const now = await withBlobs(leader, preparation => declaredSet(preparation, path).entries)
    const plain = Object.entries(entries).filter(([key]) => Object.hasOwn(now, key) && !isSealed(now[key]))
    left.push({ path, entries: Object.fromEntries(plain) })
  }
  return plainSecrets(left)
}

/** Adds warnings about plaintext secrets to a diff. */
export async function withPlainSecrets(diff: DiffView): Promise<DiffView> {
  const found = await plainSecrets(
    diff.sets.map(({ path, changes }) => ({
      path,
      entries: Object.fromEntries(changes.map(({ key, after }) => [key, after])),
    })),
  )
  return found.length === 0 ? diff : { ...diff, warnings: [...(diff.warnings ?? []), ...found] }
}

function warningOf(path: string, keys: readonly string[]): string {
  const phrase = keys.length === 1 ? 'looks like a secret' : 'look like secrets'
  const names = formatNames(keys, NAMED_MAX)
  return `${names} in ${path} ${phrase} but ${keys.length === 1 ? 'is' : 'are'} not sealed: use konor config set ${path} KEY=VALUE --seal`
}

/** Time limit for validating existing values while the caller waits. */
const SCAN_MS_MAX = 1_000
/** Maximum ConfigSets named per warning, and keys per ConfigSet. The rest are counted. */
const SETS_NAMED_MAX = 10
const KEYS_NAMED_MAX = 5

/** Returns the Schemas and Namespaces among these documents whose validation rules changed. */
export function rulesChanged(
  view: StateView,
  documents: readonly ManifestDocument[],
): readonly PlainDocument[] {
  return documents.filter((document): document is PlainDocument => {
    if (document.kind !== 'Plain' || (document.of !== 'schema' && document.of !== 'namespace')) return false
    const { head, spec = {} } = declaredDocument(view, document.of, document.name) ?? {}
    return (
      head?.digest !== documentDigest(document) &&
      digestOf(rulesIn(document.spec)) !== digestOf(rulesIn(spec))
    )
  })
}

function rulesIn({ schema = null, inherit = true }: Entries): CborValue {
  return [schema, inherit]
}

/**
 * Warns the author of a stricter schema about existing values that violate it, because those values stay in use. Skips
 * paths that the author may not see. Only the check of merged values decrypts sealed ones.
 */
export async function existingValueWarnings(
  context: ScanContext,
  caller: Caller,
  from: PreparedApply['from'],
  rules: readonly PlainDocument[],
): Promise<readonly string[]> {
  if (from === undefined || rules.length === 0) return []
  try {
    return await scanExistingValues(context, caller, from, rules)
  } catch (thrown) {
    // The change may already be recorded, so a failed scan must not fail the response.
    return [`could not validate the existing values: ${(thrown as Error).message}`]
  }
}

interface ScanContext {
  readonly leader: SealingLeader
  readonly clock: Clock
}

async function scanExistingValues(
  { leader, clock }: ScanContext,
  caller: Caller,
  { declared: documents, compiled }: NonNullable<PreparedApply['from']>,
  rules: readonly PlainDocument[],
): Promise<readonly string[]> {
  const { principal } = caller
  const { view } = leader
  const reader = readerOf(view, principal)
  // The job has validated these.
  const changed = new Set(compiled.plan.heads.map(({ path }) => path))
  const paths = view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ path, head }) => !head.deleted && !changed.has(path) && reader.may('viewer', path))
    .map(({ path }) => path)
  const found = new Map<string, Set<string>>()
  const untilMs = clock.monotonicMs() + SCAN_MS_MAX
  for (const path of paths) {
    const schema = schemaFor(view, path, documents)
    if (schema === undefined || !rules.some(rule => concerns(rule, path, schema.at))) continue
    if (clock.monotonicMs() > untilMs)
      return [...texts(found), `timed out before all ConfigSets were validated against ${schema.at}`]
    const broken = await withBlobs(
      leader,
      preparation =>
        new SchemaCheck(preparation, caller, documents, changed).existingViolations(
          path,
          declaredSet(preparation, path).entries,
        ),
      principal,
    )
    for (const [where, problems] of broken) {
      const keys = new Set(
        problems.map(({ pointer, message }) => (pointer === '' ? message : entryOf(pointer))),
      )
      const text = `${where} (${formatNames([...keys], KEYS_NAMED_MAX)})`
      if (keys.size > 0) found.set(schema.at, (found.get(schema.at) ?? new Set<string>()).add(text))
    }
    await yieldToEventLoop()
  }
  return texts(found)
}

function concerns({ of, name }: PlainDocument, path: string, schema: string): boolean {
  return of === 'schema' ? name === schema : path === name || path.startsWith(`${name}/`)
}

function texts(found: ReadonlyMap<string, ReadonlySet<string>>): readonly string[] {
  return [...found].map(
    ([schema, sets]) =>
      `existing values do not match schema ${schema}: ${formatNames([...sets], SETS_NAMED_MAX)}. ` +
      'They remain in use until you change them',
  )
}

export function moduleWarnings(
  { registry, view }: Leader,
  principal: string,
  documents: readonly ManifestDocument[],
): readonly string[] {
  return registry.applyHooks.flatMap(hook => hook.warnings?.(view, principal, documents) ?? [])
}

export function withWarnings<View extends { readonly warnings?: readonly string[] }>(
  view: View,
  more: readonly string[],
): View {
  return more.length === 0 ? view : { ...view, warnings: [...(view.warnings ?? []), ...more] }
}
