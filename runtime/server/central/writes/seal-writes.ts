import { isKonorError, KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import { declaredSet, sealedDocuments } from '../../../core/leader/prepare/versions/documents-to-changes.ts'
import { needsRoles, userOf } from '../../../core/governance/user.ts'
import { viewDenied } from '../../../core/governance/reader.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { editedSet, withSealed } from '../../../core/leader/prepare/versions/edited-set.ts'
import { prepareApply } from '../../../core/leader/prepare/prepare-apply.ts'
import { SEAL_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { Entries, ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import type { KeyRing } from '../../../lib/sealing/key-ring.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { sealedInUse } from '../reads/sealed-in-use.ts'
import type { SealWrites } from '../../../core/contract/writes.ts'
import { declarationOf, idempotencyOf, inputOf } from '../../../core/leader/input-of.ts'
import { withBlobs } from './preview.ts'
import { jobRequest, submitJob, submitPlain, type WritesContext } from './writes-context.ts'
import type { JobRequest, Preparation, Prepared } from '../../../core/leader/preparation.ts'
import { refuseInvalidEntries } from './refusals.ts'
import { setNewest } from '../../../lib/collections/bounded-map.ts'
import { declaredDocument } from '../../../core/leader/state-queries.ts'
import {
  type PathEntries,
  recordChanges,
  renewedRecord,
} from '../../../core/leader/prepare/manifests/manifest-records.ts'

/** Maximum keys named per record. Matches the largest page of entries. */
const KEYS_NAMED_MAX = 1_000
/** Maximum open requests named as users of a key. */
const REQUESTS_NAMED_MAX = 10
/** Maximum documents re-encrypted per renewal. They are held in memory together and form one job. */
const RENEWED_AT_ONCE_MAX = 500

/** Writes for sealed values and their keys. */
export function sealWrites(context: WritesContext): SealWrites {
  const { leader } = context
  const { seals } = leader
  const once = createRunOnce()
  return {
    async reveal(path, entries, caller) {
      // The audit record must be durable before any value is revealed.
      await auditReveal(context, caller, path, entries)
      return seals.openAll(path, entries)
    },
    async sealValues(path, entries) {
      refuseInvalidEntries(entries)
      seals.ring.refresh()
      return withSealed(seals, path, entries, Object.keys(entries))
    },
    async sealStatus() {
      seals.ring.refresh()
      const { byKey, lost } = await sealedInUse(leader, seals)
      const secrets = seals.ring.secrets()
      const keys = secrets.map(({ id, createdAt }, index) => ({
        id,
        createdAt,
        isNewest: index === secrets.length - 1,
        values: byKey.get(id) ?? 0,
      }))
      return { keys, lost, behind: (await renewalTargets(context)).length }
    },
    addSealKey: caller =>
      once(caller, async () => {
        const add = ringMutator(seals.ring, 'add')
        await submitPlain(context, caller, 'seal-key', { step: 'add', key: null })
        const { id, createdAt } = await add()
        return { id, createdAt, isNewest: true, values: 0 }
      }),
    removeSealKey: (id, caller) => once(caller, () => removeKey(context, id, caller)),
    async renewSeals(caller) {
      // Authorize here, because without a job the fold never does, and the response names paths and requests of every
      // team.
      const { view } = leader
      if (needsRoles(view, userOf(view, caller.principal))) throw viewDenied('the sealed values of all teams')
      const behind = await renewalTargets(context)
      const next = behind.slice(0, RENEWED_AT_ONCE_MAX)
      const skipped = new Map<string, string>()
      const found = (preparation: Preparation): readonly ManifestDocument[] =>
        next.flatMap(one => renewable(preparation, one, reason => skipped.set(one.path, reason)))
      const records = (preparation: Preparation): readonly PathEntries[] =>
        next.flatMap(({ path }) => renewedRecord(preparation, path))
      const isAny = await withBlobs(leader, one => found(one).length + records(one).length > 0)
      const submission = jobRequest(context, caller, SEAL_ACTION)
      const job = isAny
        ? await submitJob(context, submission, preparation =>
            prepareRenewal(preparation, submission, found(preparation), records(preparation)),
          )
        : null
      const reasons = [...skipped].map(([path, reason]) => ({ path, reason }))
      const left = behind.length - next.length
      if (job !== null) return { job, skipped: reasons, left }
      return { job, skipped: reasons, left, requests: await requestsWithOldSeals(context) }
    },
  }
}

function prepareRenewal(
  preparation: Preparation,
  submission: JobRequest,
  documents: readonly ManifestDocument[],
  records: readonly PathEntries[],
): Prepared {
  const { input, blobs = [] } = prepareApply(preparation, submission, documents)
  const renewed = recordChanges(preparation.view, records)
  return {
    input: inputOf(submission.caller, 'declare', { ...declarationOf(input), ...renewed.field }),
    blobs: [...blobs, ...renewed.blobs],
  }
}

/** Authorizes and records access to the sealed values among these entries, if there are any. */
export async function auditReveal(
  context: WritesContext,
  caller: Caller,
  path: string,
  entries: Entries,
): Promise<void> {
  const keys = Object.keys(entries).filter(key => isSealed(entries[key]))
  if (keys.length > 0)
    await submitPlain(context, caller, 'reveal', { path, keys: keys.slice(0, KEYS_NAMED_MAX) })
}

/**
 * Returns the open requests with values sealed by an older key. A request is never rewritten, so renewal skips them.
 */
async function requestsWithOldSeals({ leader }: WritesContext): Promise<readonly string[]> {
  const { seals } = leader
  const newest = seals.ring.secrets().at(-1)?.id
  const { requests } = await sealedInUse(leader, seals)
  const older = [...requests].filter(([key]) => key !== newest).flatMap(([, holding]) => [...holding])
  return [...new Set(older)].toSorted().slice(0, REQUESTS_NAMED_MAX)
}

async function removeKey(context: WritesContext, id: string, caller: Caller): Promise<void> {
  const { leader } = context
  const { seals } = leader
  const remove = ringMutator(seals.ring, 'remove')
  const secrets = seals.ring.secrets()
  if (!secrets.some(one => one.id === id))
    throw new KonorError('KONOR_ENGINE_NOT_FOUND', `value key ${id} not found`, {
      details: { key: id },
    })
  const inUse = await sealedInUse(leader, seals)
  const values = inUse.byKey.get(id) ?? 0
  if (values > 0 || secrets.at(-1)?.id === id) {
    const requests = [...(inUse.requests.get(id) ?? [])].slice(0, REQUESTS_NAMED_MAX)
    const why =
      values > 0
        ? `${values === 1 ? '1 value in use is' : `${values} values in use are`} sealed with it`
        : 'new values are sealed with it'
    const held = requests.map(request => `konor request withdraw ${request}`).join(', ')
    const hint = held === '' ? '' : `, including values in open requests (${held})`
    throw new KonorError('KONOR_SEAL_KEY_IN_USE', `cannot remove value key ${id}: ${why}${hint}`, {
      details: { key: id, values, requests },
    })
  }
  await submitPlain(context, caller, 'seal-key', { step: 'remove', key: id })
  await remove(id)
}

interface RenewalTarget {
  readonly path: string
  /** Returns the document to re-encrypt. */
  readonly find: (preparation: Preparation, path: string) => readonly ManifestDocument[]
}

/** Returns the documents that a renewal would change. */
async function renewalTargets(context: WritesContext): Promise<readonly RenewalTarget[]> {
  const [namespaces, sets] = [await namespacesNeedingRenewal(context), await pathsNeedingRenewal(context)]
  return [
    ...namespaces.map(path => ({ path, find: namespaceAt })),
    ...sets.map(path => ({ path, find: runningSet })),
    ...(await recordsNeedingRenewal(context, new Set(sets))).map(path => ({ path, find: () => [] })),
  ]
}

/** Returns the other ConfigSets, of which only the last manifest needs a renewal. */
async function recordsNeedingRenewal(
  { leader }: WritesContext,
  known: ReadonlySet<string>,
): Promise<readonly string[]> {
  const behind: string[] = []
  for (const { path, head, manifest } of leader.view.list('configset').map(contextOf)) {
    if (known.has(path) || (manifest === head.digest && !head.deleted)) continue
    if ((await withBlobs(leader, preparation => renewedRecord(preparation, path))).length > 0)
      behind.push(path)
  }
  return behind
}

/**
 * Returns the ConfigSets with values that an older key sealed, or that were stored as plaintext before their schema
 * required sealing.
 */
async function pathsNeedingRenewal({ leader }: WritesContext): Promise<readonly string[]> {
  const heads = leader.view
    .list('configset')
    .map(record => contextOf(record))
    .filter(({ head }) => !head.deleted)
    .map(({ path }) => path)
  const behind: string[] = []
  for (const path of heads) {
    const isBehind = await withBlobs(leader, preparation => {
      const { entries, labels, deleted } = declaredSet(preparation, path)
      if (deleted) return false
      const document = { kind: 'ConfigSet', path, labels, entries, origin: { file: '', line: 1 } } as const
      return isRenewed(preparation, document, () => true)
    })
    if (isBehind) behind.push(path)
  }
  return behind
}

function isRenewed(preparation: Preparation, document: ManifestDocument, otherwise: () => boolean): boolean {
  try {
    return sealedDocuments(preparation, [document], 'renew')[0] !== document
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN')) throw thrown
    return otherwise()
  }
}

/**
 * Returns the Namespaces with webhook URLs that an older key sealed, or that were stored as plaintext before URLs were
 * sealed.
 */
async function namespacesNeedingRenewal({ leader }: WritesContext): Promise<readonly string[]> {
  const paths = leader.view.list('namespace').map(record => contextOf(record).name)
  return withBlobs(leader, preparation =>
    paths.filter(path =>
      namespaceAt(preparation, path).some(document => isRenewed(preparation, document, () => true)),
    ),
  )
}

function namespaceAt({ view }: Preparation, path: string): readonly ManifestDocument[] {
  const found = declaredDocument(view, 'namespace', path)
  if (found === undefined) return []
  const { kind, name, labels, spec } = found
  // Its references need no check, because they cannot be deleted while it exists.
  return [{ kind: 'Plain', of: kind, name, labels, spec, references: [], origin: { file: '', line: 1 } }]
}

/** Uses the running values, so that re-encryption does not restore a rolled back value. */
function runningSet(preparation: Preparation, path: string): readonly ManifestDocument[] {
  return [editedSet(preparation, { path, set: {}, remove: [] })]
}

/** Returns the documents that can be re-encrypted, and reports the others to `skip`. */
function renewable(
  preparation: Preparation,
  { path, find }: RenewalTarget,
  skip: (reason: string) => void,
): readonly ManifestDocument[] {
  try {
    const documents = find(preparation, path)
    sealedDocuments(preparation, documents, 'renew')
    return documents
  } catch (thrown) {
    if (
      !isKonorError(thrown, 'KONOR_SEAL_KEY_UNKNOWN') &&
      !isKonorError(thrown, 'KONOR_ENGINE_VERSIONS_DIFFER')
    )
      throw thrown
    skip(thrown.message)
    return []
  }
}

function ringMutator<Name extends 'add' | 'remove'>(ring: KeyRing, name: Name): NonNullable<KeyRing[Name]> {
  const change = ring[name]
  if (change !== undefined) return change.bind(ring) as NonNullable<KeyRing[Name]>
  throw new KonorError(
    'KONOR_SEAL_RING_FIXED',
    'this cluster derives its value key from the cluster key: start its centrals with --value-keys FILE',
  )
}

/** Maximum cached results. Retries arrive within seconds. */
const KEPT_MAX = 100

/** Runs an action, or returns its earlier result if the request is a retry. */
export type RunOnce = <Answer>(caller: Caller, act: () => Promise<Answer>) => Promise<Answer>

/**
 * Runs an action once per idempotency key. For actions with effects outside the journal, which the journal cannot
 * deduplicate. Results are in memory and do not survive a failover. A failed action may be retried.
 */
function createRunOnce(): RunOnce {
  const kept = new Map<string, Promise<unknown>>()
  return <Answer>(caller: Caller, act: () => Promise<Answer>): Promise<Answer> => {
    const idempotency = idempotencyOf(caller)
    if (idempotency === null) return act()
    const request = `${idempotency.key} ${idempotency.digest}`
    const before = kept.get(request) as Promise<Answer> | undefined
    if (before !== undefined) return before
    const answer = act()
    setNewest(kept, request, answer, KEPT_MAX)
    answer.catch(() => kept.delete(request))
    return answer
  }
}
