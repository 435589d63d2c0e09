import { type Calendar, calendarAt } from '../../lib/calendar/calendar-at.ts'
import type { GroupRevision } from '../../../actors/group/context.ts'
import { nodeAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf, isDone, isIn, contextAt } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { CohortSelection } from '../../../actors/vocabulary/cohort.ts'
import {
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountProcesses,
  type CountedNode,
} from '../../../actors/vocabulary/counts.ts'
import { chooseNodes } from '../../../policies/kit/choose-nodes.ts'
import { groupNamed } from './state-queries.ts'
import type { StepExecutor } from './step-runner.ts'
import { bundleFor } from '../../../actors/vocabulary/layering.ts'
import { hiddenKeysStep } from './soak-evidence.ts'
import { compileStep, replanStep } from './compile-steps.ts'

/**
 * Evaluates a policy's calendar. Time zone rules vary between machines and over time, so they stay outside the fold,
 * and the journal records only the result.
 */
const calendarStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view, wallMs }) => {
      const { group, revision, options } = effect.data as unknown as {
        readonly group: string
        readonly revision: number
        readonly options: Calendar
      }
      const lastMs = lastRollout(view, group, revision)
      return { event: { type: 'CALENDAR', ...calendarAt(options, wallMs, lastMs) } }
    }),
  // Fail closed and retry later. An unreadable calendar must not let a rollout start.
  failed: (_, cause) => ({ type: 'CALENDAR', open: false, waitMs: 60_000, reason: String(cause) }),
}

/**
 * Returns the start time of the previous rollout. Rollbacks do not count. Neither do changes that reached no node or
 * were withdrawn, or a stream of superseding changes would starve.
 */
function lastRollout(view: StateView, group: string, revision: number): number | null {
  const before = groupNamed(view, group)?.revisions.find(
    one =>
      one.revision < revision &&
      (one.kind === 'apply' || one.kind === 'retry') &&
      one.isWithdrawn !== true &&
      wasOffered(view, group, one),
  )
  if (before === undefined) return null
  const rollout = view.get(rolloutAddress(group, before.revision))
  return (rollout && contextOf(rollout).offeredAtMs) ?? before.atMs
}

/** An evicted rollout is assumed to have started. */
function wasOffered(view: StateView, group: string, { revision }: GroupRevision): boolean {
  const rollout = view.get(rolloutAddress(group, revision))
  return rollout === undefined || contextOf(rollout).stage
}

/**
 * Selects a rollout's next nodes from the state at fold time. It scans the group once per wave, so that the rollout
 * need not scan for every fact.
 */
const cohortStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      return { event: { type: 'CHOSEN', ...(selectCohort(view, group, revision) as unknown as CborRecord) } }
    }),
  failed: () => ({ type: 'NOT_CHOSEN' }),
}

type CborRecord = Readonly<Record<string, CborValue>>

function selectCohort(view: StateView, group: string, revision: number): CohortSelection | undefined {
  const record = view.get(rolloutAddress(group, revision))
  if (record === undefined || isDone(record)) return undefined
  const nodes = view
    .listBelow(`sub/${group}/`)
    .filter(one => isIn(one, 'following'))
    .map(one => contextOf(one))
  const labelsOf = (node: string) => contextAt(view, nodeAddress(node))?.labels ?? {}
  return chooseFor(contextOf(record), nodes, labelsOf, affectedTest(view, group))
}

/** Returns a test for nodes whose bundle the candidate changes. Without overrides, all nodes are alike. */
function affectedTest(view: StateView, group: string): ((node: string) => boolean) | undefined {
  const { committed, candidate } = groupNamed(view, group) ?? {}
  if (!committed || !candidate || (committed.variants ?? candidate.variants) === undefined) return undefined
  return node => {
    const bound = contextAt(view, nodeAddress(node))?.bound
    return bundleFor(committed, bound).digest !== bundleFor(candidate, bound).digest
  }
}

/**
 * @param nodes The nodes that the group counts, each with the status last sent to the group. The rollout receives all
 * later changes.
 */
export function chooseFor(
  rollout: RolloutContext,
  nodes: readonly { readonly node: string; readonly told: CountedNode }[],
  labelsOf: (node: string) => Readonly<Record<string, string>>,
  isAffected?: (node: string) => boolean,
): CohortSelection | undefined {
  if (rollout.cohort === undefined) return undefined
  const candidates = nodes.map(({ node, told: status }) => ({
    name: node,
    offline: status.offline,
    // A node that has not reported yet may have processes.
    programs: status.programs ?? 'running',
    counts: !status.offline || phaseFor(status, rollout) !== 'pending',
    isAffected: isAffected?.(node) === true,
    labels: () => labelsOf(node),
  }))
  const chosen = chooseNodes(candidates, rollout.cohort)
  const programsOf = (programs: Counts | undefined): Pick<CohortSelection, 'programs'> =>
    programs === undefined || rollout.programs === undefined ? {} : { programs }
  if (chosen.members === null) return { ...chosen, counts: rollout.counts, ...programsOf(rollout.programs) }
  const members = new Set(chosen.members)
  const offered = nodes.filter(({ node }) => members.has(node))
  const add = (count: typeof recount): Counts =>
    offered.reduce((sum, { told: status }) => count(sum, rollout, null, status), NO_COUNTS)
  return { ...chosen, counts: add(recount), ...programsOf(add(recountProcesses)) }
}

/** Steps that read only the state and the clock. */
export const pureSteps = {
  compile: compileStep,
  replan: replanStep,
  'hidden-keys': hiddenKeysStep,
  cohort: cohortStep,
  calendar: calendarStep,
} as const
