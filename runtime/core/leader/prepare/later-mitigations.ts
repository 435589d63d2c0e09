// A mitigation overtakes other writes. Their authors could not know of it, so those writes must not end it.

import { jobAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { JobContext } from '../../../../actors/job/context.ts'
import { readerOf } from '../../governance/reader.ts'
import type { Reader } from '../../governance/vocabulary.ts'
import { contextOf } from '../../kernel/actor-record.ts'
import type { ActorIndex } from '../../kernel/kernel-state.ts'
import { NO_ENTRIES } from '../../planner/observed.ts'
import { authorizeCommand } from '../commands/authorize.ts'
import { type DeclareBody, unpackPlan } from '../commands/declare-body.ts'
import { groupLabel, keysText, pinnedEntries } from '../committed-values.ts'
import { declarationOf } from '../input-of.ts'
import { isMitigation, mitigationOfJob } from '../mitigation.ts'
import { versionsAt } from '../job-scope.ts'
import type { JobRequest, Preparation, Prepared } from '../preparation.ts'
import { groupNamed } from '../state-queries.ts'
import { areLayersHeld } from './manifests/layer-state.ts'
import { agreeOn, changedParts } from './manifests/layer-parts.ts'
import { heldChange } from './versions/baseline.ts'
import { declaredSet } from './versions/documents-to-changes.ts'
import { agreeAt, editedKeys, patchOf } from './versions/patches.ts'
import { layersBefore } from './versions/ran-before.ts'

/** When a write began. A job is later if it follows either of the two. */
export interface WriteStart {
  readonly seq: number
  /** On the leader's wall clock, if the client reported the write's age. */
  readonly atMs?: number | undefined
}

/** A prepared write. `preparation` also has the write's own blobs. */
interface Write {
  readonly preparation: Preparation
  readonly reader: Reader
  readonly body: Pick<DeclareBody, 'sets' | 'groups'> & { readonly plan: DeclareBody['job']['plan'] }
}

/** What a mitigation set, and a write would change. */
interface Conflict {
  readonly what: string
  readonly path?: string
}

const MITIGATIONS: ActorIndex<'job'> = {
  kind: 'job',
  keysOf: record => (mitigationOfJob(contextOf(record)).isImmediate ? ['all'] : []),
}

/** Throws `KONOR_ENGINE_VERSION_MOVED` if a write would change a key or a layer that a later mitigation set. */
export function refuseEndOfLaterMitigations(
  preparation: Preparation,
  request: JobRequest,
  start: WriteStart,
  prepared: Prepared,
): void {
  const { input } = prepared
  // A mitigation must arrive. But manifests also repeat the keys that their author did not choose.
  if (input.route !== 'declare' || (isMitigation(request) && request.action !== 'apply')) return
  const { view } = preparation
  const mitigations = view
    .listUnder(MITIGATIONS, 'all')
    .map(contextOf)
    .filter(one => one.createdSeq > start.seq || one.createdAtMs > (start.atMs ?? Infinity))
  // The fold denies and audits a caller without the right, who must learn nothing from this check.
  if (mitigations.length === 0 || authorizeCommand(preparation, input)?.code === 'KONOR_ENGINE_DENIED') return
  const { sets, groups, job } = declarationOf(input)
  const write: Write = {
    preparation: withOwnBlobs(preparation, prepared),
    reader: readerOf(view, request.caller.principal),
    body: { sets, groups, plan: job.plan },
  }
  for (const later of mitigations) {
    const [conflict] =
      later.kind === 'rollback'
        ? later.groups.flatMap(group => redeliveries(write, group))
        : [...changedKeysOf(write, later), ...changedLayersOf(write, later)]
    if (conflict !== undefined) throw overtakenError(write.reader, later, conflict)
  }
}

export function withOwnBlobs(preparation: Preparation, { blobs = [] }: Prepared): Preparation {
  return {
    ...preparation,
    blob: digest => blobs.find(one => one.digest === digest)?.bytes ?? preparation.blob(digest),
  }
}

function changedKeysOf({ preparation, body }: Write, later: JobContext): readonly Conflict[] {
  return body.sets.flatMap(({ path, declare }) => {
    if (!later.touched.includes(path)) return []
    const [head, agree] = [declaredSet(preparation, path).entries, agreeAt(preparation, path)]
    const entries = declare ? pinnedEntries(preparation, { version: 0, ...declare }) : NO_ENTRIES
    const keys = keysOfJob(preparation, later, path).filter(key => !agree(key, head, entries))
    return keys.length === 0 ? [] : { what: `${keysText(keys)} in ${path}`, path }
  })
}

/** An urgent change often repeats a waiting one, and so changes nothing in its own version. */
function keysOfJob(preparation: Preparation, { id }: JobContext, path: string): readonly string[] {
  const named = editedKeys(preparation.view, id, path)
  if (named !== undefined) return named
  const versions = versionsAt(preparation.view, path)
  const own = versions.findLastIndex(({ job }) => job === id)
  for (const version of own < 0 ? [] : versions.slice(own, own + 2)) {
    const { keys } = patchOf(preparation, path, version)
    if (keys.length > 0) return keys
  }
  return []
}

function changedLayersOf({ preparation, reader, body }: Write, later: JobContext): readonly Conflict[] {
  return body.groups.flatMap(after => {
    const group = later.relayered.includes(after.name) ? groupNamed(preparation.view, after.name) : undefined
    if (group === undefined) return []
    const parts = [
      ...(group.layerEdits ?? []).filter(({ job }) => job === later.id),
      ...changedParts(layersBefore(preparation, group, later) ?? { sets: [] }, group),
    ]
    return parts.every(part => agreeOn(part, group, after)) ? [] : layersConflict(reader, group.name)
  })
}

/** The undo of a group's rollout declares nothing. It holds the declared values back, until a plan delivers them. */
function redeliveries({ preparation, reader, body }: Write, name: string): readonly Conflict[] {
  const group = groupNamed(preparation.view, name)
  const planned = body.plan && unpackPlan(body.plan).groups.find(one => one.group === name)
  if (!planned || !group?.committed) return []
  const { committed } = group
  const heldParts = areLayersHeld(preparation.view, group) ? changedParts(group, committed) : []
  if (!heldParts.every(part => agreeOn(part, committed, planned))) return [layersConflict(reader, name)]
  return Object.entries(committed.pins).flatMap(([path, pin]) => {
    const next = planned.pins[path]
    if (next === undefined || next.digest === pin.digest) return []
    const [running, entries] = [pinnedEntries(preparation, pin), pinnedEntries(preparation, next)]
    const agree = agreeAt(preparation, path)
    const keys = [...(heldChange(preparation, group, path).keys ?? [])].filter(
      key => !agree(key, running, entries),
    )
    if (keys.length === 0) return []
    return reader.may('viewer', path)
      ? { what: `${keysText(keys)} in ${path}`, path }
      : { what: 'values that you cannot view' }
  })
}

function layersConflict(reader: Reader, group: string): Conflict {
  return { what: `the layers of ${groupLabel(reader, group)}` }
}

/** The advice is in the message, because the API does not send `help`. */
function overtakenError(reader: Reader, later: JobContext, { what, path }: Conflict): KonorError {
  const isVisible = reader.mayList(jobAddress(later.id))
  return new KonorError(
    'KONOR_ENGINE_VERSION_MOVED',
    `${later.immediate ?? 'undo'} job ${later.id} changed ${what} after this write began. Nothing was changed. A repeat of this write would end that mitigation, so first ${isVisible ? `review \`konor describe job ${later.id}\`` : 'ask its author'}`,
    { details: { ...(path !== undefined && { path }), mitigation: later.id } },
  )
}
