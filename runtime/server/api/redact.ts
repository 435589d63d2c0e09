// Redacts views for a caller. Free text (rejection reasons, crash output, check findings, `--message`) can quote
// values, so it is visible only to readers of the group, node or path that it belongs to.

import { groupAddress, jobAddress, nodeAddress, rolloutAddress } from '../../../actors/domain/addresses.ts'
import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { GroupStatus } from '../../core/contract/group-views.ts'
import { withoutRequests } from '../../core/contract/rollout-evidence.ts'
import type { RolloutTimelineView, NodeTimeline } from '../../core/contract/timeline-views.ts'
import type { ProcessView } from '../../core/contract/process-view.ts'
import { type NearbyJob, type Suspects, withVisibleSuspects } from '../../core/contract/suspects.ts'
import type { ResetView } from '../../core/contract/views.ts'
import type {
  EventView,
  GroupNodeView,
  GroupView,
  HistoryView,
  JobView,
  NodeView,
  RevisionView,
} from '../../core/contract/views.ts'
import type { Reader } from '../../core/governance/vocabulary.ts'
import { seqIn } from './cursor.ts'

/** Replaces free text that the caller may not read. */
const WITHHELD = 'details are visible only to readers of the group'

/** Replaces each of the given text fields, if it is set, and removes their causes. */
function redactFields<View extends object>(view: View, ...fields: readonly (keyof View)[]): View {
  const present = fields.filter(field => view[field] !== undefined)
  return { ...withoutCauses(view), ...Object.fromEntries(present.map(field => [field, WITHHELD])) }
}

function withoutCauses<View extends object>(view: View): View {
  const { cause: _cause, waitCause: _waitCause, ...rest } = view as Record<string, unknown>
  return rest as View
}

/** The paths that a group layers stay visible. Their versions and digests do not. */
export function redactGroup(reader: Reader, group: GroupView): GroupView {
  if (reader.seesAll) return group
  const { name, committed, candidate, previous, held, rolledBack, rollout, waiting } = group
  const visible = {
    ...group,
    committed: committed && redactRevision(reader, name, committed),
    ...(candidate && { candidate: redactRevision(reader, name, candidate) }),
    ...(previous && { previous: redactRevision(reader, name, previous) }),
    held: held.filter(({ path }) => reader.may('viewer', path)),
    ...(group.failure && { failure: redactFailure(reader, group.failure) }),
  }
  const isReader = reader.mayReadText(rolloutAddress(name, rolledBack?.revision ?? 0))
  const redacted = rolledBack && !isReader && redactFields(rolledBack, 'reason')
  return {
    ...(reader.mayReadText(groupAddress(name)) ? visible : redactFields(visible, 'reason')),
    ...(redacted && { rolledBack: redacted, wentBack: redacted }),
    ...(group.failure && !reader.mayReadText(groupAddress(name)) && { failure: { summary: WITHHELD } }),
    ...(group.statuses && { statuses: group.statuses.map(one => redactStatus(reader, name, one)) }),
    ...(waiting && !reader.mayReadText(groupAddress(name)) && { waiting: redactFields(waiting, 'reason') }),
    ...(rollout &&
      !reader.mayReadText(groupAddress(name)) && {
        rollout: {
          ...redactFields(rollout, 'reason', 'waitsFor', 'requestFinding', 'unproved'),
          ...(rollout.evidence && { evidence: withoutRequests(rollout.evidence) }),
        },
      }),
  }
}

/** The reason of a failed revision can quote a ConfigSet that the group does not use now. */
function redactStatus(reader: Reader, group: string, status: GroupStatus): GroupStatus {
  const { subject, revision } = status
  const isOfRevision = subject === 'held' || revision !== undefined
  const isOpen =
    reader.mayReadText(groupAddress(group)) &&
    (!isOfRevision || reader.mayReadText(rolloutAddress(group, revision ?? 0)))
  return isOpen ? status : redactFields(status, 'reason')
}

function redactFailure(reader: Reader, { summary: full, ...all }: NonNullable<GroupView['failure']>) {
  const [summary, suspects] = withVisibleSuspects(full, all, one => seesNearbyJob(reader, one))
  return { summary, ...suspects }
}

/** Only `failing-group` names anything outside its own subject. */
export function redactAlert<Alert extends Readonly<Record<'summary' | 'evidence', unknown>>>(
  reader: Reader,
  alert: Alert,
): Alert {
  if (reader.seesAll) return alert
  const isVisible = (one: NearbyJob): boolean => seesNearbyJob(reader, one)
  const [summary, evidence] = withVisibleSuspects(
    String(alert.summary),
    alert.evidence as Suspects,
    isVisible,
  )
  return { ...alert, summary, evidence }
}

function seesNearbyJob(reader: Reader, { job, group }: NearbyJob): boolean {
  return reader.mayList(jobAddress(job)) && reader.asOf(jobAddress(job)).mayList(groupAddress(group))
}

export function redactRevision(reader: Reader, group: string, revision: RevisionView): RevisionView {
  const pins = Object.entries(revision.pins).filter(([path]) => reader.may('viewer', path))
  const visible = { ...revision, pins: Object.fromEntries(pins) }
  return reader.mayReadText(rolloutAddress(group, revision.revision))
    ? visible
    : redactFields(visible, 'reason')
}

export function redactGroupNode(reader: Reader, group: string, node: GroupNodeView): GroupNodeView {
  if (reader.mayReadText(groupAddress(group))) return node
  const { progress, fallback, processes } = node
  return {
    ...node,
    ...(progress && { progress: redactFields(progress, 'reason') }),
    ...(fallback && { fallback: redactFields(fallback, 'reason') }),
    processes: processes.map(withoutOutput),
  }
}

export function redactNode(reader: Reader, node: NodeView): NodeView {
  if (reader.seesAll) return node
  const isListed = ({ group }: { readonly group: string }): boolean => reader.mayList(groupAddress(group))
  return {
    ...node,
    groups: node.groups.filter(isListed),
    processes: node.processes
      .filter(isListed)
      .map(one => (reader.mayReadText(groupAddress(one.group)) ? one : withoutOutput(one))),
  }
}

function withoutOutput<Process extends ProcessView>(process: Process): Process {
  return {
    ...redactFields(process, 'message'),
    ...(process.drifted && { drifted: [WITHHELD] }),
    ...(process.restartRequired && { restartRequired: [WITHHELD] }),
  }
}

export function redactJob(current: Reader, job: JobView): JobView {
  if (current.seesAll) return job
  const reader = current.asOf(jobAddress(job.id))
  const { message, request, cause, blockedBy, deployments, plan, ...rest } = job
  const isReader = reader.mayReadText(jobAddress(job.id))
  const visibleOrders = deployments?.filter(({ path }) => reader.may('viewer', path))
  const isBlockerListed = blockedBy === undefined || reader.mayList(groupAddress(blockedBy.group))
  const outcome = redactOutcome(reader, job, isReader && isBlockerListed)
  const steps = plan.steps
    .filter(({ target }) => !reader.mentionsHidden(target))
    .map(({ error, ...step }) => {
      const isOpen = isReader && reader.mayReadText(step.target)
      return error === undefined ? step : { ...step, error: isOpen ? error : redactFields(error, 'message') }
    })
  // A note names groups and their nodes, and never quotes a value.
  const areGroupsListed = outcome.groups.length === job.groups.length
  return {
    ...(areGroupsListed ? rest : redactFields(rest, 'note')),
    ...outcome,
    ...(cause && outcome.reason === job.reason && { cause }),
    plan: { ...plan, steps },
    ...(visibleOrders && { deployments: visibleOrders }),
    ...(blockedBy && isBlockerListed && { blockedBy }),
    ...(request && isReader && { request }),
    ...(message !== undefined && isReader && { message }),
  }
}

/** The reason of a job quotes all of its groups, so it needs read access to each of them. */
function redactOutcome(reader: Reader, job: Pick<JobView, 'reason' | 'groups'>, readsJob: boolean) {
  const isOpen = ({ group, undone, revision }: JobView['groups'][number]): boolean =>
    reader.mayReadText(rolloutAddress(group, undone ?? revision ?? 0))
  const groups = job.groups
    .filter(({ group }) => reader.mayList(groupAddress(group)))
    .map(one => (readsJob && isOpen(one) ? one : redactFields(withoutKeys(one), 'reason')))
  if (job.reason === undefined) return { groups }
  return { groups, reason: readsJob && job.groups.every(isOpen) ? job.reason : WITHHELD }
}

function withoutKeys(group: JobView['groups'][number]): JobView['groups'][number] {
  const { untested: _untested, brokenRoutes: _routes, ...outcome } = group
  return outcome
}

export function redactVersion(current: Reader, version: HistoryView): HistoryView {
  const reader = current.asOf(jobAddress(version.job))
  const { message, request, outcome, ...rest } = version
  const isReader = reader.mayReadText(jobAddress(version.job))
  return {
    ...rest,
    ...(outcome && { outcome: { ...outcome, ...redactOutcome(reader, outcome, isReader) } }),
    ...(request && isReader && { request }),
    ...(message !== undefined && isReader && { message }),
  }
}

export function redactTimeline(reader: Reader, timeline: RolloutTimelineView): RolloutTimelineView {
  if (reader.mayReadText(rolloutAddress(timeline.group, timeline.revision))) return timeline
  const redactSteps = (way: NodeTimeline): NodeTimeline => ({
    ...way,
    steps: way.steps.map(one => redactFields(one, 'reason')),
  })
  const {
    requests: _requests,
    refusals: _refusals,
    slowness: _slowness,
    stoppedWork: _stoppedWork,
    ...visible
  } = timeline
  return {
    ...visible,
    waves: timeline.waves.map(wave => ({ ...wave, ways: wave.ways.map(redactSteps) })),
    checks: timeline.checks.map(check => ({ ...check, findings: [] })),
    decisions: timeline.decisions.map(({ detail: _detail, ...decision }) => decision),
    ...(timeline.way && { way: redactSteps(timeline.way) }),
  }
}

/** Fields of events whose strings are names or states. Any other string counts as free text. */
const STRUCTURAL_FIELDS: ReadonlySet<string> = new Set([
  'group',
  'groups',
  'node',
  'job',
  'policy',
  'name',
  'key',
  'person',
  'id',
  'sets',
  'subject',
  'by',
  'kind',
  'state',
  'outcome',
  'liveness',
  'phase',
  'digest',
  'stateHash',
])

/** Returns an event as the reader may see it, or undefined if it is entirely hidden. */
export function redactEvent(reader: Reader, event: EventView | ResetView): EventView | ResetView | undefined {
  if ('reset' in event)
    return {
      ...event,
      groups: event.groups
        .filter(one => reader.mayList(groupAddress(one.name)))
        .map(one => redactGroup(reader, one)),
      nodes: event.nodes
        .filter(one => reader.mayList(nodeAddress(one.name)))
        .map(one => redactNode(reader, one)),
    }
  // An alert can clear after its subject's name was reused. It still quotes the subject that it was raised for.
  const seq = event.type === 'alert.cleared' ? Number(event.data['raisedSeq'] ?? 0) : seqIn(event.id)
  const { summary, evidence } = event.data
  const data =
    event.type.startsWith('alert.') && evidence ? redactAlert(reader, { summary, evidence }) : undefined
  const visible = data ? { ...event, data: { ...event.data, ...data } as EventView['data'] } : event
  return redactRecorded(reader.seesAll ? reader : reader.asOf(seq), visible)
}

function redactRecorded(reader: Reader, event: EventView): EventView | undefined {
  const { address, data } = event
  if (!reader.mayList(address) || reader.mentionsHidden(data)) return undefined
  if (reader.seesAll) return event
  const { group, groups } = data
  const listed = Array.isArray(groups) ? (groups as readonly CborValue[]) : []
  const named = [...(group === undefined ? [] : [group]), ...listed].map(groupAddressIn)
  if (reader.mayReadText(address) && named.every(one => reader.mayReadText(one))) return event
  if (group !== undefined && !reader.mayList(groupAddressIn(group))) return undefined
  const visible = {
    ...data,
    ...(groups && { groups: listed.filter(one => reader.mayList(groupAddressIn(one))) }),
  }
  return { ...event, data: structuralPart(visible, '') as EventView['data'] }
}

/** Events name a group with a string, or with an outcome that has a `group` field. */
function groupAddressIn(value: CborValue): string {
  return groupAddress(typeof value === 'string' ? value : (value as { readonly group: string }).group)
}

function structuralPart(value: CborValue, field: string): CborValue {
  if (typeof value === 'string') return value === '' || STRUCTURAL_FIELDS.has(field) ? value : WITHHELD
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((one: CborValue) => structuralPart(one, field))
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, structuralPart(one, name)]))
}
