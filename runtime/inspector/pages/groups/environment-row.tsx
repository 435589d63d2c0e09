import type { ComponentChildren } from 'preact'
import { isBaking } from '../../../core/contract/bake-phases.ts'
import { isCausedByRequests } from '../../../core/contract/cause.ts'
import { basisText, hasHarmedRequests } from '../../../core/contract/evidence-basis.ts'
import type { GroupPhase } from '../../../core/contract/group-status.ts'
import { type NodeRolloutStatus, nodeStatusOf } from '../../../core/contract/node-status.ts'
import type { RolloutEvidence } from '../../../core/contract/rollout-evidence.ts'
import type { GroupNodeView, GroupOutcome, GroupView, RolloutView } from '../../../core/contract/views.ts'
import { countedNodes } from '../../../core/kinds/group/revision-progress.ts'
import { useList } from '../../app/list.ts'
import { capitalize, formatRemaining, groupHref, namesText, plural } from '../../parts/format-text.ts'
import { GroupLink } from '../../parts/links.tsx'
import { Reason, Shape, Status, toneOf } from '../../parts/status.tsx'
import { Time, useNow } from '../../parts/time.tsx'
import { RequestTable, WaveBar } from './rollout-figures.tsx'

/** What a change does in a group. The nodes that it has reached follow. */
const ACTIVITIES: Readonly<Partial<Record<GroupPhase | GroupOutcome['outcome'], string>>> = {
  rolling: 'Rolling out to',
  paused: 'Paused at',
  frozen: 'Frozen at',
  'awaiting-promotion': 'Waiting for promotion at',
  'awaiting-window': 'Waiting for its window at',
  'awaiting-nodes': 'Waiting for lost nodes at',
  'rolling-back': 'Rolling back from',
  'rolled-back': 'Stopped at',
  aborted: 'Stopped at',
  failed: 'Stopped at',
  committed: 'Committed on',
}

interface EnvironmentRowProps {
  readonly of: GroupOutcome
  /** The group's rollout, while it delivers or rolls back this change. */
  readonly rollout: RolloutView | undefined
  /** The group's counts, while this change is its committed revision. */
  readonly counts: GroupView['counts'] | undefined
  readonly children: ComponentChildren
}

/** One group of a rollout card: its phase, its evidence, one sentence, its waves and its requests. */
export function EnvironmentRow({ of, rollout, counts, children }: EnvironmentRowProps) {
  const { group, outcome, progress, untested } = of
  const phase = progress?.phase ?? outcome
  const open = phase === 'rolling-back' ? undefined : rollout
  const evidence = open?.evidence ?? of.evidence
  const tone = evidence === undefined ? 'quiet' : toneOf(evidence.result)
  const activity = phase === 'rolling' && open && isBaking(open.phase) ? 'Baking on' : ACTIVITIES[phase]
  const worst = evidence?.requests?.worst
  // A row has one set of numbers. The table has no refusals or durations, so their finding replaces it.
  const finding = worst === undefined ? findingOf(of, open, evidence) : undefined
  return (
    <div class="rollout-row" role="group" aria-label={group} data-evidence={evidence?.result}>
      <div class="environment-name">
        {tone === 'quiet' ? <i class="stop" /> : <Shape tone={tone} />}
        <GroupLink name={group} />
        <span class={progress?.needsPerson ? 'waits' : 'quiet'}>{phase}</span>
      </div>
      <div class="happening">
        {evidence !== undefined && (
          <>
            <p class="verdict">
              <Status is={evidence.result} />
              <span>
                <strong>
                  {activity ?? 'Reached'} {reachText(reachOf(of, evidence, counts))}.
                </strong>{' '}
                {basisText(evidence.basis)}.
              </span>
            </p>
            <WaveBar nodes={reachOf(of, evidence, counts)} sizes={open?.waveSizes} />
          </>
        )}
        {worst !== undefined && (
          <p class="quiet">
            Most affected: process <code>{worst.process}</code>
            {worst.route !== undefined && (
              <>
                , route <code>{worst.route}</code>
              </>
            )}
          </p>
        )}
        {detailsOf(of, open, finding).map(text => (
          <p key={text} class="quiet">
            <Reason text={text} />
          </p>
        ))}
        {open !== undefined && <Delivery group={group} rollout={open} />}
        {progress?.soakEndsAt !== undefined && (
          <p class="quiet">
            The soak ends at <Time at={progress.soakEndsAt} />
          </p>
        )}
        {untested && <p class="quiet">Untested: {untested.join(', ')}</p>}
        {children}
      </div>
      {evidence?.requests !== undefined && finding === undefined && <RequestTable of={evidence.requests} />}
    </div>
  )
}

/** A change commits without its unreachable nodes, so the row counts those that have it now. */
function reachOf(
  { outcome, delivery }: GroupOutcome,
  { nodes }: RolloutEvidence,
  counts: GroupView['counts'] | undefined,
): RolloutEvidence['nodes'] {
  if (outcome !== 'committed') return nodes
  if (delivery !== undefined) return { reached: delivery.withValues, total: delivery.nodes }
  return counts && counts.has < countedNodes(counts)
    ? { reached: counts.has, total: countedNodes(counts) }
    : nodes
}

function reachText({ reached, total }: RolloutEvidence['nodes']): string {
  const all = plural(total, 'node')
  return reached === total ? all : `${reached.toLocaleString()} of ${all}`
}

/** Returns what central found in the requests, if they did not pass. */
function findingOf(
  { reason, cause }: GroupOutcome,
  rollout: RolloutView | undefined,
  evidence: RolloutEvidence | undefined,
): string | undefined {
  if (isCausedByRequests(cause)) return reason?.replace(`${cause?.code}: `, '')
  return hasHarmedRequests(evidence) || evidence?.basis === 'unclear' ? rollout?.requestFinding : undefined
}

/** Returns central's explanations, except those that the sentence and the table already give. */
function detailsOf(
  { outcome, reason, cause, progress }: GroupOutcome,
  rollout: RolloutView | undefined,
  finding: string | undefined,
): readonly string[] {
  if (rollout === undefined) {
    const text = isCausedByRequests(cause) ? finding : (progress?.waitsFor ?? reason)
    return text === undefined || text === outcome ? [] : [text]
  }
  const isRoutine =
    progress?.phase === 'rolling' && isBaking(rollout.phase) && rollout.waitCause === undefined
  const texts = [
    rollout.reason,
    isRoutine ? undefined : (progress?.waitsFor ?? rollout.waitsFor),
    finding,
  ].filter(text => text !== undefined)
  return texts.filter((text, at) => !texts.slice(at + 1).some(later => later.includes(text)))
}

/** Number of nodes fetched, and how many of them are named. */
const [AWAITED_MAX, NAMED_MAX] = [50, 3]
const IN_PROGRESS: ReadonlySet<NodeRolloutStatus> = new Set(['offered', 'stored', 'has it'])

/** The counts of a wave that has not applied the change everywhere, and its deadline. */
function Delivery({ group, rollout }: { readonly group: string; readonly rollout: RolloutView }) {
  const { wave, counts, by, until, revision } = rollout
  const applied = wave?.applied ?? counts['applied'] ?? 0
  const expected = wave?.nodes ?? counts[by === 'programs' ? 'programs' : 'nodes'] ?? 0
  const failed = wave?.failed ?? counts['rejected'] ?? 0
  const isLacking = applied < expected
  const path = isLacking ? `${groupHref(group)}/nodes?awaited=true` : undefined
  const { items = [], next = null } =
    useList<GroupNodeView>(path, { changesContinuously: () => true }, AWAITED_MAX).data ?? {}
  const names = items
    .filter(one => isLacking && one.excused !== true && IN_PROGRESS.has(nodeStatusOf(one, revision)))
    .map(({ node }) => node)
  const awaited =
    next === null ? namesText(names, NAMED_MAX) : `${names.slice(0, NAMED_MAX).join(', ')} and others`
  const leftMs = Date.parse(until ?? '') - useNow(1_000)
  // The rollback of a harmed rollout usually comes long before its deadline.
  const hasDeadline = leftMs > 0 && rollout.evidence?.result !== 'harmed'
  const verb = by === 'programs' ? 'applied' : 'delivered'
  const parts = [
    isLacking && `${verb} ${applied.toLocaleString()}/${expected.toLocaleString()}`,
    failed > 0 && `${failed.toLocaleString()} failed`,
    names.length > 0 && `waiting for ${awaited}`,
    by === 'agents' && 'no process reads this group',
    hasDeadline && `next deadline in ${formatRemaining(leftMs)}`,
  ].filter(Boolean)
  return parts.length === 0 ? null : <p class="quiet">{capitalize(parts.join(' · '))}</p>
}
