// A process names all its keys that need a restart. A job lists only those that it changed itself.

import { jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { RESTART_KEYS_MAX } from '../../../../actors/domain/report.ts'
import { includesVersion } from '../../../../actors/domain/revision.ts'
import type { GroupRevision } from '../../../../actors/group/context.ts'
import { restartKeysOf } from '../../../core/contract/process-view.ts'
import type { GroupOutcome, JobView } from '../../../core/contract/views.ts'
import { contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { ActorIndex } from '../../../core/kernel/kernel-state.ts'
import { differingKeys, tokenLabelsOf } from '../../../core/leader/differing-keys.ts'
import { versionOfJob, versionsAt } from '../../../core/leader/job-scope.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { committedBefore, type LayerReading, layersOf, mayRead } from './revision-layers.ts'
import { mitigationOfRevision } from '../../../core/leader/mitigation.ts'

const AWAITING_RESTART: ActorIndex<'sub'> = {
  kind: 'sub',
  keysOf(record) {
    const { group, known = [] } = contextOf(record)
    return known.some(one => one.restartRequired) && isInState(record, 'following') ? [group] : []
  },
}

/** Implements `Control.withRestartKeys`. It reads no blob unless a process of the job's groups needs a restart. */
export async function withRestartKeys(reading: LayerReading, job: JobView): Promise<JobView> {
  const groups: GroupOutcome[] = []
  for (const outcome of job.groups) {
    const restartRequired = (await keysOfOutcome(reading, job, outcome)).slice(0, RESTART_KEYS_MAX)
    groups.push(restartRequired.length === 0 ? outcome : { ...outcome, restartRequired })
  }
  return { ...job, groups }
}

async function keysOfOutcome(
  reading: LayerReading,
  job: JobView,
  { group: name, revision, undone, outcome }: GroupOutcome,
): Promise<readonly string[]> {
  const { view, blobs, seals, reader } = reading
  const nodes = view.listUnder(AWAITING_RESTART, name).map(contextOf)
  const group = nodes.length === 0 ? undefined : groupNamed(view, name)
  const isCarried = outcome === 'unchanged'
  const own = isCarried
    ? group && carrierOf(reading, job.id, group.revisions)
    : group?.revisions.find(one => one.revision === (undone ?? revision))
  // A later job's revision also includes this job's version, but did not deliver its change.
  if (isCarried && own?.batch === undefined) return []
  if (group === undefined || own === undefined || !mayRead(reading, name, own)) return []
  if (reader?.mayReadText(rolloutAddress(name, own.revision)) === false) return []
  const before = committedBefore(group, own)
  if (before === undefined && group.revisions.at(-1)?.revision !== 1) return []

  const named = restartKeysOf(nodes.flatMap(({ known = [] }) => known))
  const hosts = nodes.map(({ node }) => tokenLabelsOf(view, node))
  const stackOf = async (one?: GroupRevision) => ({
    layers: await layersOf(blobs, one),
    layering: one?.layering,
    seals,
  })
  const differing = async (one?: GroupRevision, other?: GroupRevision) =>
    one?.revision === other?.revision
      ? []
      : differingKeys([await stackOf(one), await stackOf(other)], hosts, named)

  // An undo also replaces the values of a candidate, with which a process may have started.
  const { isUndo } = mitigationOfRevision(reading.view, own)
  const stopped = isUndo ? group.revisions.find(one => one.revision < own.revision) : undefined
  const changed = new Set([...(await differing(before, own)), ...(await differing(stopped ?? own, own))])
  if (changed.size === 0) return []
  // A key that a later job changed again belongs to that job.
  const result = own.outcome === 'committed' || own.outcome === 'pending' ? own : before
  const replaced = await differing(result, group.candidate ?? group.committed ?? own)
  const keys = named.filter(key => changed.has(key) && !replaced.includes(key))
  return own.batch === undefined ? keys : writtenBy(reading, job.id, keys)
}

/** Returns the revision of another job that delivered this job's change, as in a batch. */
function carrierOf(
  { view }: LayerReading,
  id: string,
  revisions: readonly GroupRevision[],
): GroupRevision | undefined {
  const written = (contextAt(view, jobAddress(id))?.touched ?? []).flatMap(path => {
    const own = versionOfJob(view, id, path)
    return own ? [{ path, version: own.version }] : []
  })
  return revisions.findLast(
    ({ outcome, pins }) =>
      outcome === 'committed' && written.some(({ path, version }) => includesVersion(pins[path], version)),
  )
}

/** Selects one job's keys from those of a revision that carries several jobs. */
async function writtenBy(
  { view, blobs }: LayerReading,
  id: string,
  keys: readonly string[],
): Promise<readonly string[]> {
  const { touched = [], edits = [], relayered = [] } = contextAt(view, jobAddress(id)) ?? {}
  if (relayered.length > 0) return keys
  const written = new Set(edits.flatMap(({ set, remove }) => [...set, ...remove]))
  for (const path of touched.filter(one => !edits.some(edit => edit.path === one))) {
    const own = versionOfJob(view, id, path)
    const previous = own && versionsAt(view, path).find(({ version }) => version === own.version - 1)
    if (own === undefined || previous === undefined || own.deleted || previous.deleted) return keys
    const [was, is] = [await blobs.get(previous.versions), await blobs.get(own.versions)]
    for (const key of keys) if (was[key] !== is[key]) written.add(key)
  }
  return keys.filter(key => written.has(key))
}
