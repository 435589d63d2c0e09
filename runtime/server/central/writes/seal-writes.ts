import { isKonorError, KonorError } from '../../../../actors/vocabulary/errors/konor-error.ts'
import { declaredDocument, declaredSet, sealedDocuments } from '../../../core/leader/documents-to-changes.ts'
import { isGoverned } from '../../../core/governance/access.ts'
import { personOf } from '../../../core/governance/person.ts'
import { kept } from '../../../core/governance/reader.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import type { Preparation } from '../../../core/leader/leader.ts'
import { editedSet } from '../../../core/leader/edited-set.ts'
import { prepareApply } from '../../../core/leader/prepare-apply.ts'
import { SEAL_ACTION } from '../../../core/leader/commands/declare-body.ts'
import { contextOf } from '../../../core/kernel/actor-record.ts'
import type { ManifestDocument } from '../../../core/manifest/manifest-document.ts'
import type { KeyRing } from '../../../lib/sealing/key-ring.ts'
import { isSealed } from '../../../lib/sealing/sealed-value.ts'
import { sealedInUse } from '../reads/sealed-in-use.ts'
import type { SealWrites } from '../../../core/contract/writes.ts'
import { idempotencyOf } from '../../../core/leader/input-of.ts'
import { withBlobs } from './preview.ts'
import { jobRequest, submitJob, submitPlain, type WritesContext } from './writes-context.ts'

/** Keys that one record names: a page of entries holds no more. */
const KEYS_NAMED_MAX = 1_000
/** Open requests that are named as those that hold a key. */
const REQUESTS_NAMED_MAX = 10
/** Documents that one renewal seals anew: they are in memory together, and one job of their groups. */
const RENEWED_AT_ONCE_MAX = 500

/** What concerns sealed values and their keys. */
export function sealWrites(context: WritesContext): SealWrites {
  const { leader } = context
  const { seals } = leader
  const once = createOnce()
  return {
    async reveal(path, entries, caller) {
      const keys = Object.keys(entries).filter(key => isSealed(entries[key]))
      if (keys.length === 0) return entries
      // Nobody sees anything before the record of it is durable.
      await submitPlain(context, caller, 'reveal', { path, keys: keys.slice(0, KEYS_NAMED_MAX) })
      return seals.openAll(path, entries)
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
      return { keys, lost, behind: (await behindOf(context)).length }
    },
    addSealKey: caller =>
      once(caller, async () => {
        const add = changing(seals.ring, 'add')
        await submitPlain(context, caller, 'seal-key', { step: 'add', key: null })
        const { id, createdAt } = await add()
        return { id, createdAt, isNewest: true, values: 0 }
      }),
    removeSealKey: (id, caller) => once(caller, () => removeKey(context, id, caller)),
    async renewSeals(caller) {
      // Without a job the gate is never asked, and the answer names paths and requests of every team.
      const { view } = leader
      if (isGoverned(view) && !personOf(view, caller.principal).isOperator)
        throw kept('the sealed values of all teams')
      const behind = await behindOf(context)
      const next = behind.slice(0, RENEWED_AT_ONCE_MAX)
      const skipped = new Map<string, string>()
      const found = (preparation: Preparation): readonly ManifestDocument[] =>
        next.flatMap(one => renewable(preparation, one, reason => skipped.set(one.path, reason)))
      const isAny = (await withBlobs(leader, found)).length > 0
      const asked = jobRequest(context, caller, SEAL_ACTION)
      const job = isAny
        ? await submitJob(context, asked, preparation => prepareApply(preparation, asked, found(preparation)))
        : null
      const reasons = [...skipped].map(([path, reason]) => ({ path, reason }))
      const left = behind.length - next.length
      if (job !== null) return { job, skipped: reasons, left }
      return { job, skipped: reasons, left, requests: await requestsBehind(context) }
    },
  }
}

/** Open requests with values that an older key sealed: what was asked for stays as its author wrote it. */
async function requestsBehind({ leader }: WritesContext): Promise<readonly string[]> {
  const { seals } = leader
  const newest = seals.ring.secrets().at(-1)?.id
  const { requests } = await sealedInUse(leader, seals)
  const older = [...requests].filter(([key]) => key !== newest).flatMap(([, holding]) => [...holding])
  return [...new Set(older)].toSorted().slice(0, REQUESTS_NAMED_MAX)
}

async function removeKey(context: WritesContext, id: string, caller: Caller): Promise<void> {
  const { leader } = context
  const { seals } = leader
  const remove = changing(seals.ring, 'remove')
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

interface Behind {
  readonly path: string
  /** It, as it is to be sealed anew. */
  readonly find: (preparation: Preparation, path: string) => readonly ManifestDocument[]
}

/** What a renewal would change. */
async function behindOf(context: WritesContext): Promise<readonly Behind[]> {
  const [namespaces, sets] = [await namespacesBehind(context), await pathsBehind(context)]
  return [
    ...namespaces.map(path => ({ path, find: namespaceAt })),
    ...sets.map(path => ({ path, find: runningSet })),
  ]
}

/** ConfigSets with values that an older key sealed, or that are in plain from before their schema sealed them. */
async function pathsBehind({ leader }: WritesContext): Promise<readonly string[]> {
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

/** Namespaces with webhooks whose addresses an older key sealed, or that are in plain from before they were sealed. */
async function namespacesBehind({ leader }: WritesContext): Promise<readonly string[]> {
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
  // What it refers to is declared, as long as it is.
  return [{ kind: 'Plain', of: kind, name, labels, spec, references: [], origin: { file: '', line: 1 } }]
}

/** What a path runs: a value that was taken back does not return by being sealed anew. */
function runningSet(preparation: Preparation, path: string): readonly ManifestDocument[] {
  return [editedSet(preparation, { path, set: {}, remove: [] })]
}

/** What can be sealed anew. */
function renewable(
  preparation: Preparation,
  { path, find }: Behind,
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

function changing<Name extends 'add' | 'remove'>(ring: KeyRing, name: Name): NonNullable<KeyRing[Name]> {
  const change = ring[name]
  if (change !== undefined) return change.bind(ring) as NonNullable<KeyRing[Name]>
  throw new KonorError(
    'KONOR_SEAL_RING_FIXED',
    'this cluster derives its value key from the cluster key: start its centrals with --value-keys FILE',
  )
}

/** Answers that are kept: a request comes again within seconds. */
const KEPT_MAX = 100

/** Does what it is given, or answers what came of it when the same request came before. */
export type Once = <Answer>(caller: Caller, act: () => Promise<Answer>) => Promise<Answer>

/**
 * Does an action once for each idempotency key, where more than the journal changes and the journal cannot tell of a
 * repetition. The answers are in memory: another leader does not know them. An action that failed may be tried again.
 */
function createOnce(): Once {
  const kept = new Map<string, Promise<unknown>>()
  return <Answer>(caller: Caller, act: () => Promise<Answer>): Promise<Answer> => {
    const idempotency = idempotencyOf(caller)
    if (idempotency === null) return act()
    const request = `${idempotency.key} ${idempotency.digest}`
    const before = kept.get(request) as Promise<Answer> | undefined
    if (before !== undefined) return before
    const answer = act()
    kept.set(request, answer)
    answer.catch(() => kept.delete(request))
    const [oldest] = kept.keys()
    if (kept.size > KEPT_MAX && oldest !== undefined) kept.delete(oldest)
    return answer
  }
}
