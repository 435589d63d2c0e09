import { allProcessesOf } from '../../../../actors/subscription/idle-processes.ts'
import type { GroupContext } from '../../../../actors/group/context.ts'
import { isExcused } from '../../../../actors/rollout/judged-status.ts'
import { groupNamed } from '../../../core/leader/state-queries.ts'
import { groupAddress, nodeAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { type Cohort, isOffered } from '../../../../actors/domain/cohort.ts'
import type { Control } from '../../../core/contract/control.ts'
import type { PositionedState } from '../../../core/leader/leader.ts'
import type { GroupNodeView, GroupView } from '../../../core/contract/views.ts'
import {
  type ActorRecord,
  contextAt,
  contextOf,
  isDone,
  isInState,
} from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { isAwaited, type NodeStatusFacts } from '../../../core/contract/node-status.ts'
import { groupView, revisionView } from './group-view.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { isStale, processViews, programsAt, stagedOf } from './node-view.ts'
import { livenessOf, notFound } from './lookup.ts'
import { numberKey, pageOf } from './page-of.ts'
import type { TimeReference } from './rollout-view.ts'
import { ViewCache } from './view-cache.ts'
import { rejectionCode } from '../../../core/leader/parse-cause.ts'

export type GroupReads = Pick<Control, 'group' | 'groups' | 'groupRevisions' | 'groupNodes' | 'divergedNodes'>

/** Reads groups. `now` maps journal time to wall clock time, for deadlines. */
export function createGroupReads(
  leader: PositionedState,
  now: () => TimeReference,
  wallMs = (): number => now().wallMs,
  cache = new ViewCache(leader, wallMs),
): GroupReads {
  const group = (name: string): GroupView =>
    cache.get(groupAddress(name), (view, ask) =>
      groupView(view, groupRecord({ view }, name), ask(now), () => ask(wallMs)),
    )
  return {
    group,
    groups: (page, keep = () => true) =>
      pageOf(
        {
          items: leader.view.list('group'),
          keep: record => !isDone(record) && keep(contextOf(record).name),
          keyOf: record => contextOf(record).name,
          view: record => group(contextOf(record).name),
        },
        page,
      ),
    groupRevisions: (name, page) =>
      pageOf(
        {
          items: contextOf(groupRecord(leader, name)).revisions,
          newestFirst: true,
          keyOf: ({ revision }) => numberKey(revision),
          view: one => revisionView(leader.view, name, one),
        },
        page,
      ),
    divergedNodes(name) {
      const { candidate, committed } = contextOf(groupRecord(leader, name))
      const isDiverged = (record: ActorRecord<'sub'>): boolean => {
        const { progress, fallback, offline, active } = contextOf(record)
        const isBehind = candidate === null && !offline && active !== committed?.revision
        return !isDone(record) && (progress?.phase === 'rejected' || fallback !== null || isBehind)
      }
      const odd = leader.view.listBelow(`sub/${name}/`).filter(isDiverged)
      return odd.map(record => groupNodeView(leader.view, record, undefined))
    },
    groupNodes(name, page, { awaited = false } = {}) {
      const group = groupRecord(leader, name)
      const cohort = cohortOf(leader.view, contextOf(group))
      const isListed = (record: ActorRecord<'sub'>): boolean =>
        !isDone(record) &&
        (!awaited || isAwaited(statusFacts(leader.view, record, cohort), revisionOf(group)))
      return pageOf(
        {
          items: leader.view.listBelow(`sub/${name}/`).filter(isListed),
          keyOf: record => contextOf(record).node,
          view: record => groupNodeView(leader.view, record, cohort),
        },
        page,
      )
    },
  }
}

/** Throws `KONOR_ENGINE_NOT_FOUND` if the group is not declared. */
export function groupRecord({ view }: Pick<PositionedState, 'view'>, name: string): ActorRecord<'group'> {
  const record = view.get(groupAddress(name))
  if (record === undefined || isDone(record)) throw notFound('group', name)
  return record
}

/** Returns the revision that nodes are compared with: the candidate, or else the committed revision. */
export function revisionOf(record: ActorRecord<'group'>): number | undefined {
  const { candidate, committed } = contextOf(record)
  return (candidate ?? committed)?.revision
}

/** Returns the nodes that the current rollout has reached. Undefined if it targets all nodes at once. */
export function cohortOf(view: StateView, { name, candidate }: GroupContext): Cohort | undefined {
  const record = candidate === null ? undefined : view.get(rolloutAddress(name, candidate.revision))
  return record === undefined ? undefined : contextOf(record).cohort
}

/** Returns a node's last reported state in a group, and whether it is stale. */
function groupNodeView(
  view: StateView,
  record: ActorRecord<'sub'>,
  cohort: Cohort | undefined,
): GroupNodeView {
  const sub = contextOf(record)
  const { fallback, progress } = sub
  const rollout =
    cohort &&
    contextAt(view, rolloutAddress(sub.group, groupNamed(view, sub.group)?.candidate?.revision ?? 0))
  return {
    node: sub.node,
    via: sub.via ?? 'token',
    ...statusFacts(view, record, cohort),
    ...(progress?.phase === 'rejected' && {
      progress: { ...progress, cause: { code: rejectionCode(progress.reason) } },
    }),
    staged: stagedOf(sub),
    digest: sub.digest,
    activation: sub.activation,
    stale: isStale(view, sub),
    ...(cohort?.controls.includes(sub.node) === true ? { control: true } : {}),
    ...(rollout && isExcused(rollout, sub.node, sub.told) && { excused: true }),
    ...(fallback === null ? {} : { fallback: { ...fallback } }),
    processes: processViews(sub),
    since: isoTime(sub.sinceMs),
  }
}

/** Returns the fields that determine a node's status. Cheap enough to call for every node. */
export function statusFacts(
  view: StateView,
  record: ActorRecord<'sub'>,
  cohort: Cohort | undefined,
): NodeStatusFacts {
  const sub = contextOf(record)
  const node = view.get(nodeAddress(sub.node))
  const { progress } = sub
  return {
    liveness: node === undefined ? 'left' : livenessOf(node),
    active: sub.active,
    ...(isInState(record, 'absent') ? { absent: true } : {}),
    ...(isInState(record, 'draining') ? { draining: true } : {}),
    ...(isOffered(cohort, sub.node) ? {} : { offered: false }),
    ...(progress === null ? {} : { progress: { ...progress } }),
    processes: allProcessesOf(sub),
    programs: programsAt(sub),
  }
}
