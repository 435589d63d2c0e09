import { withSuspects } from '../../../core/contract/suspects.ts'
import { type GroupContext, type GroupRevision } from '../../../../actors/group/context.ts'
import { isWaitingToStart } from '../../../core/kinds/group/revision-progress.ts'
import type { SubscriptionContext } from '../../../../actors/subscription/statechart.ts'
import type { Digest } from '../../../../actors/domain/canonical/digest.ts'
import type { Revision } from '../../../../actors/domain/revision.ts'
import { deliveryStateOf, nameNodes } from './delivery-state.ts'
import { heldSets } from './held-sets.ts'
import { rolledBackChange } from './rolled-back-change.ts'
import type { GroupView, RevisionView } from '../../../core/contract/views.ts'
import { type ActorRecord, contextAt, contextOf, isInState } from '../../../core/kernel/actor-record.ts'
import type { StateView } from '../../../core/kernel/kernel-state.ts'
import { jobAddress, rolloutAddress } from '../../../../actors/domain/addresses.ts'
import { isoTime } from '../../../lib/text/iso-time.ts'
import { frozenGroup } from './explain-rollout-wait.ts'
import { processViews, programsAt } from './node-view.ts'
import { revisionCause, rolloutView, type TimeReference } from './rollout-view.ts'
import { stateText } from './lookup.ts'
import { ownerField } from '../../../core/governance/access.ts'
import { specOfLayers } from '../../../../actors/domain/layering.ts'
import { specDigestOf } from '../../../core/leader/prepare/versions/declared-spec.ts'
import { waitView } from './wait-view.ts'
import { FOLD_VERSION } from '../../../../actors/domain/fold-version.ts'
import { storedText } from '../../../../actors/domain/stored-text.ts'
import { causeField } from '../../../core/contract/cause.ts'
import { rejectionCode } from '../../../core/leader/parse-cause.ts'
import { isWidespread, worksNow } from '../../../../actors/domain/process-health.ts'
import { committedRejections, withFallbacks } from '../../../core/leader/committed-rejections.ts'
import {
  alertedFailure,
  problemText,
  type GroupFailure,
  lastChange,
  suspectOf,
} from '../../../core/leader/suspected-change.ts'
import { groupStatuses } from './group-statuses.ts'
import { optionsOfChain } from '../link-host/desired-state.ts'
import { fleetOf } from '../protection/assessment.ts'
import { requestCoverage } from '../protection/evidence.ts'
import { ABSENT_AFTER_DEFAULT, settingsOf } from '../../../../actors/group/settings.ts'

/**
 * @param wallMs returns the current time, for ages. `now` may be as old as the newest record. A view that calls it
 * cannot be cached.
 */
export function groupView(
  view: StateView,
  record: ActorRecord<'group'>,
  now: TimeReference,
  wallMs = (): number => now.wallMs,
): GroupView {
  const group = contextOf(record)
  const state = groupState(record)
  const { committed, candidate, previous } = group
  const { counts, ...named } = scanNodes(view, group)
  const isMoving = state === 'rolling' || state === 'paused'
  const frozen = frozenGroup(view, group)
  const held = heldSets(view, group)
  const undone = rolledBackChange(view, group, held.length > 0)
  const rollout = isMoving ? rolloutView(view, group, now, counts.absent ?? 0, wallMs) : undefined
  const why = group.reason === null ? {} : reasonOf(view, group, group.reason)
  const waiting = waitView(view, group.name, now)
  const isWatched = optionsOfChain(view, group).some(({ watchRequests }) => watchRequests === true)
  const requests = isWatched ? requestCoverage(fleetOf(view, group.name).services) : []
  const shown: GroupView = {
    name: group.name,
    ...ownerField(group),
    ...specOfLayers(group),
    policy: group.policy,
    labels: group.labels,
    specDigest: cachedSpecDigest(view, group),
    state,
    ...why,
    ...failureOf(view, group, state === 'degraded' ? why.reason : undefined, wallMs),
    committed: committed && revisionView(view, group.name, committed),
    ...(candidate === null ? {} : { candidate: revisionView(view, group.name, candidate) }),
    ...(previous === null ? {} : { previous: revisionView(view, group.name, previous) }),
    held,
    ...(undone === undefined ? {} : { rolledBack: undone, wentBack: undone }),
    ...(rollout === undefined ? {} : { rollout }),
    ...(frozen === undefined ? {} : { frozen }),
    counts,
    ...named,
    absentAfter: ABSENT_AFTER_DEFAULT,
    ...settingsOf(group),
    ...(requests.length > 0 && { requests }),
    ...(group.selector && { selector: group.selector }),
    ...(waiting && { waiting }),
  }
  return { ...shown, statuses: groupStatuses({ view, record, group: shown, now }) }
}

const specDigests = new WeakMap<GroupContext, Digest>()

/** The digest depends only on the group's own context, and would take a third of a view's time. */
function cachedSpecDigest(view: StateView, group: GroupContext): Digest {
  const digest = specDigests.get(group) ?? specDigestOf(view, 'Group', group.name)
  specDigests.set(group, digest)
  return digest
}

/** @param degraded the reason, if the group is degraded. */
function failureOf(
  view: StateView,
  group: GroupContext,
  degraded: string | undefined,
  readWallMs: () => number,
): Pick<GroupView, 'failure'> {
  const raised = alertedFailure(view, group)
  if (raised === undefined && degraded === undefined) return {}
  const wallMs = readWallMs()
  const alerted = raised && isJustRepaired(view, group, raised, wallMs) ? undefined : raised
  const problem =
    degraded === undefined ? alerted && problemText(alerted) : withFallbacks(degraded, view, group)
  if (problem === undefined) return {}
  const change = alerted === undefined ? lastChange(view, group) : suspectOf(alerted)
  const hasLaterChange = change !== undefined && lastChange(view, group)?.job !== change.job
  const status = hasLaterChange
    ? `${problem}. If a later change has fixed this, it clears once the processes have recovered, and needs no undo`
    : problem
  const nearbyJobs = alerted?.nearbyJobs?.map(one => ({
    ...one,
    ageMs: Math.floor(wallMs - Date.parse(one.reachedAt)),
  }))
  const suspects = { ...change, ...(nearbyJobs && { nearbyJobs }) }
  return { failure: { summary: withSuspects(status, suspects, wallMs), ...suspects } }
}

/** The alert clears within this time after an undo that repairs its group. */
const CLEARING_MS = 25_000

/** A command that follows a successful undo must not fail because the alert has yet to clear. */
function isJustRepaired(
  view: StateView,
  { name, revisions }: GroupContext,
  { undoneIn, service }: GroupFailure,
  wallMs: number,
): boolean {
  const undo = revisions.find(({ revision }) => revision === undoneIn)
  if (undo === undefined || wallMs - undo.atMs > CLEARING_MS) return false
  const nodes = view
    .listBelow(`sub/${name}/`)
    .filter(record => isInState(record, 'following') && !contextOf(record).offline)
    .map(record => contextOf(record).known?.filter(({ process }) => process === (service ?? process)) ?? [])
    .filter(known => known.length > 0)
  const broken = nodes.filter(known =>
    known.some(one => !worksNow(one) && !(one.unlisted && one.state === 'gone' && !one.looping)),
  )
  return nodes.length > 0 && !isWidespread(broken.length, nodes.length, 0)
}

/** Maximum rejections named in a group's reason. */
const REJECTIONS_NAMED_MAX = 3

/**
 * The stored reason dates from the first rejection. Rewrites it to name the nodes that currently reject, with their
 * reasons.
 */
function reasonOf(
  view: StateView,
  { name, tracked, lastRevision }: GroupContext,
  reason: string,
): Pick<GroupView, 'reason' | 'cause'> {
  const cause = revisionCause(view, name, lastRevision, reason)
  if (tracked === null || cause?.code !== 'committed-rejected') return { reason, ...causeField(cause) }
  const rejecting = committedRejections(view, { name, tracked })
  if (rejecting.length === 0) return { reason, cause }
  const named = rejecting.slice(0, REJECTIONS_NAMED_MAX)
  const texts = named.map(({ node, progress }) => `${node}: ${progress?.reason ?? 'no reason given'}`)
  const more = rejecting.length > named.length ? `; and ${rejecting.length - named.length} more` : ''
  const summary = storedText({ fold: FOLD_VERSION }).committedRejected(rejecting.length)
  const nodes = named.map(({ node, progress }) => ({ node, code: rejectionCode(progress?.reason) }))
  return {
    reason: `${summary}: ${texts.join('; ')}${more}`,
    cause: { code: 'committed-rejected', nodes },
  }
}

/** A rollback also counts as a rollout, although it has no decisions left. */
export function groupState(record: ActorRecord): GroupView['state'] {
  switch (stateText(record)) {
    case 'rolling.paused':
      return 'paused'
    case 'rolling.advancing':
    case 'restoring':
      return 'rolling'
    case 'degraded':
      return 'degraded'
    default:
      return 'steady'
  }
}

/**
 * Counts a group's nodes, those whose agent serves the committed revision, and those whose processes applied it. Scans
 * the subscriptions once. A rollout's counters do not work here, because they drop a node that stages the next
 * candidate while it still runs the committed revision. Also lists the online nodes that are behind it.
 */
function scanNodes(
  view: StateView,
  { name, nodes, offline, committed }: GroupContext,
): Pick<GroupView, 'counts' | 'lagging' | 'broken'> {
  const wanted = committed && { areIn: (revision: Revision) => revision >= committed.revision }
  const lagging: SubscriptionContext[] = []
  const broken: SubscriptionContext[] = []
  let has = 0
  let applied = 0
  let programs = 0
  let absent = 0
  for (const record of view.listBelow(`sub/${name}/`)) {
    if (isInState(record, 'absent')) absent++
    else if (isInState(record, 'following')) {
      const sub = contextOf(record)
      if (programsAt(sub) !== 'none') programs++
      if (wanted && deliveryStateOf(sub, wanted) === 'lacking') lagging.push(sub)
      if (!sub.offline && sub.faults?.length) broken.push(sub)
      if (committed === null || sub.active !== committed.revision) continue
      has++
      if (hasApplied(sub, committed.revision)) applied++
    }
  }
  const counts = { nodes: nodes + absent, live: nodes - offline, has, applied, programs }
  return {
    counts: absent === 0 ? counts : { ...counts, absent },
    ...(lagging.length > 0 && { lagging: nameNodes(lagging) }),
    ...(broken.length > 0 && { broken: nameNodes(broken) }),
  }
}

function hasApplied(sub: SubscriptionContext, revision: Revision): boolean {
  const { progress } = sub
  // A revision is active but not applied while an acknowledgement is outstanding or a process rejects it.
  const owed = progress !== null && progress.revision === revision && progress.phase !== 'applied'
  const isWaiting =
    sub.known?.some(one => one.revision === null) === true && processViews(sub).some(isWaitingToStart)
  return !owed && programsAt(sub) === 'running' && !isWaiting
}

/** Returns a group's revision. The author and rollback reason are included while the job and rollout are retained. */
export function revisionView(view: StateView, group: string, one: GroupRevision): RevisionView {
  const isUndone = one.outcome === 'rolled-back' || one.outcome === 'aborted'
  const rollout = isUndone ? rolloutAddress(group, one.revision) : undefined
  const reason = rollout && contextAt(view, rollout)?.reason
  const by = one.job === '' ? undefined : contextAt(view, jobAddress(one.job))?.by
  return {
    revision: one.revision,
    digest: one.digest,
    at: isoTime(one.atMs),
    pins: one.pins,
    outcome: one.outcome,
    kind: one.kind,
    ...(one.restores === undefined ? {} : { restores: one.restores }),
    ...(one.job === '' ? {} : { job: one.job }),
    ...(by === undefined ? {} : { by }),
    ...(typeof reason === 'string'
      ? { reason, ...causeField(revisionCause(view, group, one.revision, reason)) }
      : {}),
  }
}
