// The parts of a group's layers that an undo or an urgent apply changed. A merge keeps them, as it keeps edited keys.

import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import { isSameData } from '../../../../../actors/domain/canonical/same-data.ts'
import { isSameLayering, type Layered, type LayerEdit } from '../../../../../actors/domain/layering.ts'
import type { GroupContext } from '../../../../../actors/group/context.ts'
import { groupPaths } from '../../../governance/access.ts'
import { readerOf } from '../../../governance/reader.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import type { GroupDocument, ManifestDocument } from '../../../manifest/manifest-document.ts'
import type { DeclareBody } from '../../commands/declare-body.ts'
import { keysText } from '../../committed-values.ts'
import type { JobRequest, Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { layersBefore } from '../versions/ran-before.ts'
import { agreeOn, changedParts, hasValue } from './layer-parts.ts'
import { layerEditsOf, layerWriters } from './layer-state.ts'
import type { LayerMerge } from './missing-layers.ts'
import { isUrgentApply, makesEdits } from './urgent-applies.ts'

/** What a job does to the groups' layers. */
export interface LayerWrite {
  readonly request: JobRequest
  readonly declared: readonly ManifestDocument[]
  readonly layers: LayerMerge
}

/** Returns the part of a declaration that stores the edits which remain after it. It omits the unchanged groups. */
export function layerEditsField(view: StateView, write: LayerWrite): Pick<DeclareBody, 'layerEdits'> {
  const layerEdits = groupsOf(view, write).flatMap(([group, document]) => {
    const edits = editsAfter(view, write, group, document)
    return isSameData(edits, group.layerEdits ?? []) ? [] : { group: group.name, edits }
  })
  return layerEdits.length === 0 ? {} : { layerEdits }
}

function editsAfter(
  view: StateView,
  { request, layers }: LayerWrite,
  group: GroupContext,
  after: Layered,
): readonly LayerEdit[] {
  const { id, undoes, options, caller } = request
  const kept = layers.kept.get(group.name) ?? []
  if (undoes !== undefined || makesEdits(view, request, group.sets)) {
    const edits = layerEditsOf(view, group)
    // An urgent apply may repeat layers that are declared, but still wait.
    const running = (undoes === undefined && group.committed) || group
    const changed = new Map(
      [...changedParts(running, after), ...changedParts(group, after)].map(one => [one.part, one]),
    )
    const added = [...changed.values()].filter(({ part }) => edits.every(one => one.part !== part))
    return [
      ...edits.map(one => (agreeOn(one, group, after) ? one : { ...one, job: id })),
      ...added.map(one => ({ ...one, job: id })),
    ].filter(one => !hasValue(after, one))
  }
  // Any caller may apply the declared layers. Only an editor's merge shows that Git has them.
  const reader = readerOf(view, caller.principal)
  const isMerge =
    options.keepEdits === true && groupPaths(view, group.name).every(one => reader.may('editor', one))
  return isMerge ? kept : (group.layerEdits ?? []).filter(one => agreeOn(one, group, after))
}

/** Names the edited layers that manifests keep or end. */
export function layerEditWarnings(preparation: Preparation, write: LayerWrite): readonly string[] {
  const { view } = preparation
  const { request, layers } = write
  if (request.undoes !== undefined) return []
  const reader = readerOf(view, request.caller.principal)
  const name = (edits: readonly LayerEdit[], job: string): string => {
    const parts = edits.flatMap(one => (one.job === job ? one.part : []))
    const visible = parts.filter(part => !part.startsWith('/') || reader.may('viewer', part))
    const undone = contextAt(view, jobAddress(job))?.undoes
    const named = visible.length === 0 ? '' : `, which changed ${keysText(visible)}`
    return undone ? `the undo of the layers of job ${undone}` : `the edit of the layers by job ${job}${named}`
  }
  return groupsOf(view, write).flatMap(([group, after]) => {
    if (!reader.mayList(groupAddress(group.name))) return []
    const lines = (edits: readonly LayerEdit[], verb: string, advice = ''): readonly string[] =>
      [...new Set(edits.map(({ job }) => job))].map(
        job => `group ${group.name}: ${verb} ${name(edits, job)}${advice}`,
      )
    const ended = (group.layerEdits ?? []).filter(one => !agreeOn(one, group, after))
    return [
      ...lines([...ended, ...setBackLayers(preparation, group, after, ended)], 'the manifest ends'),
      ...lines(
        layers.kept.get(group.name) ?? [],
        'keeping',
        '. To end the edit, copy it into the manifest, or run the apply with --no-keep-edits, which ends every edit',
      ),
      ...(layers.rolledBack.includes(group.name)
        ? [
            `group ${group.name}: keeping a user's rollback of the layers. To deliver the declared ones, run konor rollout retry GROUP`,
          ]
        : []),
    ]
  })
}

/** The pipeline's own urgent apply makes no edits, but a merge must not set it back silently. */
function setBackLayers(
  preparation: Preparation,
  group: GroupContext,
  after: Layered,
  ended: readonly LayerEdit[],
): readonly LayerEdit[] {
  if (isSameLayering(group, after)) return []
  const job = layerWriters(preparation.view, group.name).findLast(isUrgentApply)
  if (job === undefined || ended.some(one => one.job === job.id)) return []
  const planned = job.plan?.groups.find(one => one.group === group.name) ?? group
  return changedParts(layersBefore(preparation, group, job) ?? planned, planned)
    .filter(one => hasValue(after, one) && !hasValue(group, one))
    .map(one => ({ ...one, job: job.id }))
}

function groupsOf(view: StateView, { declared }: LayerWrite): readonly [GroupContext, GroupDocument][] {
  return declared
    .filter(one => one.kind === 'Group')
    .flatMap(document => {
      const group = groupNamed(view, document.name)
      return group ? [[group, document]] : []
    })
}
