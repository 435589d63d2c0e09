// The changes of a job, one for each resource. Texts name paths, keys and resources, and never a value.

import { type JobContext, type JobDocument, outcomeIn } from '../../../../actors/job/context.ts'
import {
  type Address,
  addressNamed,
  configSetAddress,
  kindOf,
  restOf,
} from '../../../../actors/vocabulary/address.ts'
import {
  groupAddress,
  jobAddress,
  policyAddress,
  stackAddress,
} from '../../../../actors/vocabulary/addresses.ts'
import { contextAt } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import type { ChangedKeys, KeyChanges } from './changed-keys.ts'

/** Maximum keys named per verb. The rest are counted. */
const KEYS_NAMED_MAX = 3
/** Kinds of plain documents that have a path in place of a name. */
const KINDS_AT_PATHS: ReadonlySet<string> = new Set(['namespace', 'rule', 'schema'])

export interface JobChange {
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

export interface JobSources {
  readonly view: StateView
  readonly keys: ChangedKeys
  /** Undefined when the journal cannot provide the record. */
  audit(job: JobContext): Promise<JobAudit | undefined>
}

export async function changesOfJob(sources: JobSources, job: JobContext): Promise<readonly JobChange[]> {
  const { view } = sources
  if (job.kind === 'rollback') return groupChanges(job.groups, group => rollbackText(view, job, group))
  if (job.undoes !== undefined && job.touched.length + job.relayered.length === 0)
    return [{ address: jobAddress(job.undoes), text: () => `nothing left to undo of job ${job.undoes}` }]
  if (job.kind === 'retry') return groupChanges(job.groups, group => `retried the rollout of ${group}`)
  if (job.kind === 'delete-group') return groupChanges(job.groups, group => `deleted group ${group}`)
  const { touched, relayered, edits = [], stacks = [], documents = [] } = job
  // A document with a group's address records a new selector.
  const selected = documents.filter(({ address }) => kindOf(address) === 'group')
  const groups = new Set([...relayered, ...selected.map(({ address }) => restOf(address))])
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
  return changes.length > 0 ? changes : auditedChanges(job, await sources.audit(job))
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
  if (named) return job.undoes === undefined ? named : `undo: ${named}`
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
  const stack = contextAt(sources.view, stackAddress(path))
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
  return { address, text: () => `${verb} ${kind} ${KINDS_AT_PATHS.has(kind) ? '/' : ''}${restOf(address)}` }
}

/** A job does not store the policies that it declares, the documents that it deletes, or a change of `after`. */
function auditedChanges(job: JobContext, audit: JobAudit | undefined): readonly JobChange[] {
  const deleted = audit?.action === 'policy.delete' ? [audit.resource] : (audit?.deleted ?? [])
  return [
    ...deleted.map(address => resourceChange('deleted', address as Address)),
    ...(audit?.policies ?? []).map(name => resourceChange('applied', policyAddress(name))),
    ...groupChanges(audit?.reordered ?? [], group => `changed the rollout order of group ${group}`),
    ...groupChanges(job.groups, group => `applied group ${group}`),
  ]
}
