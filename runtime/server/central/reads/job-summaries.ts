import { JOBS_KEPT_MAX } from '../../../../actors/job/statechart.ts'
import { type JobContext, type JobDocument, outcomeIn } from '../../../../actors/job/context.ts'
import {
  jobAddress,
  groupAddress,
  policyAddress,
  deploymentStateAddress,
} from '../../../../actors/domain/addresses.ts'
import { isKonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Journal } from '../../../journal/journal.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { Output } from '../../../core/kernel/input.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { decodeOutputs } from '../../../core/kernel/record-codec.ts'
import type { Clock } from '../../../lib/ports/clock.ts'
import { ChangedKeys, type KeyChanges } from './changed-keys.ts'
import type { DecodedBlobs } from './decoded-blobs.ts'
import { AUDIT_OUTPUT } from './folded-feed.ts'
import { OptionalReads } from './optional-reads.ts'
import {
  type Address,
  addressNamed,
  configSetAddress,
  kindOf,
  pathAfterKind,
} from '../../../../actors/domain/address.ts'

/** Maximum changes named in a summary. The rest are counted. */
const CHANGES_NAMED_MAX = 3
export const SUMMARY_CHARACTERS_MAX = 200

interface AuditDetail {
  readonly job?: string
  readonly policies?: readonly string[]
  readonly after?: Readonly<Record<string, unknown>>
  readonly documents?: readonly { readonly address: string; readonly digest: string | null }[]
  readonly orders?: readonly { readonly path: string; readonly to: string }[]
}

/** Maximum keys named per verb. The rest are counted. */
const KEYS_NAMED_MAX = 3
/** Kinds of plain documents that have a path in place of a name. */
const KINDS_AT_PATHS: ReadonlySet<string> = new Set(['namespace', 'rule', 'schema'])

interface JobChange {
  /** The resource that a caller must be allowed to see. */
  readonly address: string
  /** Called only for the changes that a summary shows. */
  text(): string | Promise<string>
}

/** The facts in a job's audit entry that the job itself does not store. */
export interface JobAudit {
  readonly action: string
  readonly resource: string
  readonly policies: readonly string[]
  /** The groups whose `after` changed. */
  readonly reordered: readonly string[]
  readonly deleted: readonly string[]
  /** Deployment path → its operation. */
  readonly operations: ReadonlyMap<string, string>
}

interface JobSources {
  readonly view: StateView
  readonly keys: ChangedKeys
  /** Undefined when the journal cannot provide the record. */
  audit(job: JobContext): Promise<JobAudit | undefined>
}

/**
 * Describes in one line what a job changed. Most summaries need only the state. Some also need two blobs or one journal
 * record, and those results are cached. While the journal is unavailable, such a summary has less detail.
 */
export class JobSummaries {
  readonly #journal: Pick<Journal, 'read'>
  readonly #keys: ChangedKeys
  readonly #reads: OptionalReads<JobAudit>
  readonly #audits = new Map<string, JobAudit | undefined>()

  constructor(journal: Pick<Journal, 'read'>, blobs: DecodedBlobs, clock: Clock) {
    this.#journal = journal
    this.#keys = new ChangedKeys(blobs, clock)
    this.#reads = new OptionalReads(clock)
  }

  /** A change at an address that `keep` rejects is neither named nor counted. */
  async of(view: StateView, id: string, keep?: (address: string) => boolean): Promise<string | undefined> {
    const job = contextAt(view, jobAddress(id))
    if (job === undefined) return undefined
    const all = await changesOfJob({ view, keys: this.#keys, audit: one => this.#auditOf(one) }, job)
    if (all.length === 0) return (await this.#auditOf(job)) && 'no changes'
    const visible = keep === undefined ? all : all.filter(({ address }) => keep(address))
    if (visible.length === 0) return undefined
    const texts = await Promise.all(visible.slice(0, CHANGES_NAMED_MAX).map(async change => change.text()))
    const more = visible.length - texts.length
    return oneLine(texts.join('; '), more > 0 ? `; and ${more} more` : '')
  }

  async #auditOf(job: JobContext): Promise<JobAudit | undefined> {
    if (this.#audits.has(job.id)) return this.#audits.get(job.id)
    return this.#reads.attempt(job.id, async () => {
      const audit = await readJobAudit(this.#journal, job)
      if (this.#audits.size >= 2 * JOBS_KEPT_MAX) this.#audits.delete(this.#audits.keys().next().value ?? '')
      this.#audits.set(job.id, audit)
      return audit
    })
  }
}

async function readJobAudit(
  journal: Pick<Journal, 'read'>,
  { id, createdSeq }: JobContext,
): Promise<JobAudit | undefined> {
  const isOfJob = ({ type, data }: Output): boolean =>
    type === AUDIT_OUTPUT && (data['detail'] as AuditDetail | undefined)?.job === id
  try {
    for await (const { outputs } of journal.read(createdSeq, createdSeq)) {
      const entry = decodeOutputs(outputs).find(isOfJob)
      return entry && jobAuditOf(entry)
    }
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_JOURNAL_COMPACTED')) throw thrown
  }
  return undefined
}

function jobAuditOf({ data }: Output): JobAudit {
  const { policies = [], after = {}, documents = [], orders = [] } = data['detail'] as AuditDetail
  return {
    action: String(data['action']),
    resource: String(data['resource']),
    policies,
    reordered: Object.keys(after),
    deleted: documents.filter(({ digest }) => digest === null).map(({ address }) => address),
    operations: new Map(orders.map(({ path, to }) => [path, to])),
  }
}

/** Terminals print the summary, so it holds no control characters. */
function oneLine(text: string, suffix: string): string {
  const characters = Array.from(text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' '))
  const room = SUMMARY_CHARACTERS_MAX - suffix.length
  const shown = characters.length > room ? [...characters.slice(0, room - 1), '…'] : characters
  return shown.join('') + suffix
}

/** Returns one change for each resource. The texts name paths, keys and resources, and never a value. */
async function changesOfJob(sources: JobSources, job: JobContext): Promise<readonly JobChange[]> {
  const { view } = sources
  if (job.kind === 'rollback') return groupChanges(job.groups, group => rollbackText(view, job, group))
  if (job.undoes !== undefined && job.touched.length + job.relayered.length === 0 && !job.specs)
    return [{ address: jobAddress(job.undoes), text: () => `nothing left to undo of job ${job.undoes}` }]
  if (job.kind === 'retry') return groupChanges(job.groups, group => `retried the rollout of ${group}`)
  if (job.kind === 'delete-group') return groupChanges(job.groups, group => `deleted group ${group}`)
  const { touched, relayered, edits = [], stacks = [], documents = [] } = job
  // A document with a group's address records a new selector.
  const selected = documents.filter(({ address }) => kindOf(address) === 'group')
  const groups = new Set([...relayered, ...selected.map(({ address }) => pathAfterKind(address))])
  const changes = [
    ...groupChanges([...groups], group => groupText(view, job, group)),
    ...[...new Set([...touched, ...edits.map(({ path }) => path)])].map(path => ({
      address: configSetAddress(path),
      text: async () => `${path}: ${await configText(sources, job, path)}`,
    })),
    ...stacks.map(path => ({
      address: addressNamed('deployment', path),
      text: () => deploymentText(sources, job, path),
    })),
    ...documents
      .filter(({ address }) => !['group', 'deployment'].includes(kindOf(address)))
      .map(documentChange),
  ]
  return changes.length > 0 ? changes : auditedChanges(view, job, await sources.audit(job))
}

function groupChanges(groups: readonly string[], text: (group: string) => string): readonly JobChange[] {
  return groups.map(group => ({ address: groupAddress(group), text: () => text(group) }))
}

function rollbackText(view: StateView, job: JobContext, group: string): string {
  const { restore } = job as { readonly restore?: { readonly revision?: number } | null }
  const revisions = contextAt(view, groupAddress(group))?.revisions ?? []
  // During a rollout, the new revision belongs to the job that is rolled back.
  const created = outcomeIn(job.outcomes, group)?.revision
  const revision =
    restore?.revision ?? revisions.find(one => one.job === job.id || one.revision === created)?.restores
  return revision === undefined ? `rolled back ${group}` : `rolled back ${group} to revision ${revision}`
}

function groupText(view: StateView, job: JobContext, group: string): string {
  const createdSeq = contextAt(view, groupAddress(group))?.createdSeq ?? Infinity
  // The group is gone, was created again later, or is older than the field.
  if (createdSeq > job.createdSeq) return `applied group ${group}`
  return `${createdSeq === job.createdSeq ? 'created' : 'updated'} group ${group}`
}

async function configText({ view, keys }: JobSources, job: JobContext, path: string): Promise<string> {
  const restored = job.broughtBack?.find(one => one.path === path)
  if (restored !== undefined) return `rolled back to version ${restored.version}`
  if (!job.touched.includes(path)) return 'no changes'
  const edit = job.edits?.find(one => one.path === path)
  const named = edit && keysText({ set: edit.set, removed: edit.remove })
  if (named) return (job.undoes ?? job.undoneVersions) === undefined ? named : `undo: ${named}`
  const versions = contextAt(view, configSetAddress(path))?.versions ?? []
  const after = versions.find(one => one.job === job.id)
  if (after === undefined) return 'applied'
  if (after.deleted) return 'deleted'
  const before = versions.find(one => one.version === after.version - 1)
  if (after.version === 1 || before?.deleted === true)
    return `created with ${after.keys} ${after.keys === 1 ? 'key' : 'keys'}`
  const changed = before && (await keys.between(before, after))
  return (changed && keysText(changed)) || `updated to version ${after.version}`
}

/** Empty when no key changed. */
function keysText({ set, removed }: KeyChanges): string {
  const listed = (verb: string, keys: readonly string[]): readonly string[] => {
    if (keys.length === 0) return []
    const more = keys.length - KEYS_NAMED_MAX
    return [`${verb} ${keys.slice(0, KEYS_NAMED_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`]
  }
  return [...listed('set', set), ...listed('removed', removed)].join(', ')
}

async function deploymentText(sources: JobSources, job: JobContext, path: string): Promise<string> {
  const stack = contextAt(sources.view, deploymentStateAddress(path))
  // Job IDs increase with time. A deployment that was created later at the same path may use another offer.
  const isSame = stack !== undefined && stack.born <= job.id
  const subject = isSame ? `${stack.declared.spec.uses} at ${path}` : path
  if (stack?.born === job.id) return `deployed ${subject}`
  const address = addressNamed('deployment', path)
  if (job.documents?.some(one => one.address === address))
    return `${isSame ? 'updated' : 'deployed'} ${subject}`
  const audit = await sources.audit(job)
  if (audit === undefined) return `ran an operation on ${subject}`
  if (audit.action === 'deployment.forget') return `stopped managing ${subject}`
  switch (audit.operations.get(path)) {
    case 'destroy':
      return `deleted deployment ${path}`
    case 'repair':
      return `retried ${subject}`
    case 'push':
      return `pushed the engine state of ${subject}`
    default:
      return `redeployed ${subject}`
  }
}

function documentChange({ address, version, digest }: JobDocument): JobChange {
  return resourceChange(digest === null ? 'deleted' : version === 1 ? 'created' : 'updated', address)
}

function resourceChange(verb: string, address: Address): JobChange {
  const kind = kindOf(address)
  return {
    address,
    text: () => `${verb} ${kind} ${KINDS_AT_PATHS.has(kind) ? '/' : ''}${pathAfterKind(address)}`,
  }
}

/** A pipeline declares every policy on each run. */
function repeatsPolicy(view: StateView, job: JobContext, name: string): boolean {
  const policy = contextAt(view, policyAddress(name))
  const existed = policy !== undefined && (policy.createdSeq ?? 0) < job.createdSeq
  return existed && job.specs?.policies.includes(name) !== true
}

/** A job does not store the policies that it declares, the documents that it deletes, or a change of `after`. */
function auditedChanges(view: StateView, job: JobContext, audit: JobAudit | undefined): readonly JobChange[] {
  const deleted = audit?.action === 'policy.delete' ? [audit.resource] : (audit?.deleted ?? [])
  const updated = (job.updatedGroups ?? []).filter(group => !audit?.reordered.includes(group))
  return [
    ...deleted.map(address => resourceChange('deleted', address as Address)),
    ...(audit?.policies ?? [])
      .filter(name => !repeatsPolicy(view, job, name))
      .map(name => resourceChange('applied', policyAddress(name))),
    ...groupChanges(audit?.reordered ?? [], group => `changed the rollout order of group ${group}`),
    ...groupChanges(
      [...new Set([...job.groups, ...(job.specs?.choices ?? []), ...updated])],
      group => `applied group ${group}`,
    ),
  ]
}
