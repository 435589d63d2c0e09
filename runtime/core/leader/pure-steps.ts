import { type Calendar, calendarAt } from '../../lib/calendar/calendar-at.ts'
import type { GroupRevision } from '../../../actors/group/context.ts'
import { jobAddress, nodeAddress, rolloutAddress } from '../../../actors/vocabulary/addresses.ts'
import { contextOf, isDone, isIn } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import type { JobContext } from '../../../actors/job/context.ts'
import type { CborValue } from '../../../actors/vocabulary/canonical/cbor-value.ts'
import { isKonorError } from '../../../actors/vocabulary/errors/konor-error.ts'
import type { ManifestDocument } from '../manifest/manifest-document.ts'
import type { RolloutContext } from '../../../actors/rollout/context.ts'
import type { Chosen } from '../../../actors/vocabulary/cohort.ts'
import {
  type Counts,
  NO_COUNTS,
  phaseFor,
  recount,
  recountPrograms,
  type CountedNode,
} from '../../../actors/vocabulary/counts.ts'
import { chooseNodes } from '../../../policies/kit/choose-nodes.ts'
import { groupNamed } from './lookups.ts'
import type { StepExecutor } from './step-runner.ts'
import { compileJob, type CompiledJob, sharedOutcomes, type JobWish } from './compile-job.ts'
import { changeOf, declaredSet } from './documents-to-changes.ts'
import type { Preparation } from './leader.ts'
import { packPlan } from './commands/declare-body.ts'
import { baselineOf } from './baseline.ts'

/**
 * Looks at the calendar of a policy. Rules of time zones differ from machine to machine and from year to year: they
 * must not be part of the fold, their answer is.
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
  // It is closed, and asked again: a calendar that cannot be read lets nothing begin.
  failed: (_, cause) => ({ type: 'CALENDAR', open: false, waitMs: 60_000, reason: String(cause) }),
}

/**
 * Going back is no rollout: it is never held up, and holds up nothing. Nor is a change that nobody was offered: where
 * changes supersede one another in time, none would ever have its turn.
 */
function lastRollout(view: StateView, group: string, revision: number): number | null {
  const before = groupNamed(view, group)?.revisions.find(
    one =>
      one.revision < revision &&
      (one.kind === 'apply' || one.kind === 'retry') &&
      wasOffered(view, group, one),
  )
  if (before === undefined) return null
  const rollout = view.get(rolloutAddress(group, before.revision))
  return (rollout && contextOf(rollout).offeredAtMs) ?? before.atMs
}

/** Of many rollouts the oldest are forgotten: those may have begun. */
function wasOffered(view: StateView, group: string, { revision }: GroupRevision): boolean {
  const rollout = view.get(rolloutAddress(group, revision))
  return rollout === undefined || contextOf(rollout).stage
}

/**
 * Compiles a job that had to wait for its locks, from the state as it is when the result is folded: the heads
 * may have moved on meanwhile, and then it takes them along.
 */
const compileStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(preparation => {
      const { job: id } = effect.data as { readonly job: string }
      const record = preparation.view.get(jobAddress(id))
      if (record === undefined)
        return {
          event: {
            type: 'COMPILE_FAILED',
            code: 'KONOR_ENGINE_NOT_FOUND',
            message: 'the job no longer exists',
          },
        }
      const job = contextOf(record)
      const again = setsMadeAnew(preparation, job)
      const wish = {
        documents: again.map(({ document }) => document),
        touched: job.touched,
        removed: [],
        relayered: job.relayered,
        planned: job.documents,
        only: job.groups,
      }
      const [group] = job.groups
      const { plan, blobs } =
        job.kind === 'retry' && group !== undefined
          ? retried(preparation, wish, group)
          : compileJob(preparation, wish)
      const shared = sharedOutcomes(preparation.view, plan, job)
      return {
        event: {
          type: 'COMPILED',
          plan: packPlan(plan) as unknown as CborValue,
          shared: shared as unknown as CborValue,
          ...(again.length === 0 ? {} : { redeclared: again.map(({ redeclared }) => redeclared) as never }),
        },
        blobs: [...blobs, ...again.flatMap(one => one.blobs)],
      }
    }),
  failed: (_, cause) => ({
    type: 'COMPILE_FAILED',
    code: isKonorError(cause) ? cause.code : 'KONOR_KERNEL_INPUT_FAULTED',
    message: cause instanceof Error ? cause.message : String(cause),
  }),
}

/** What a retry waited for may have brought all that was held: then nothing is left to do. */
function retried(preparation: Preparation, wish: JobWish, group: string): CompiledJob {
  try {
    return compileJob(preparation, { ...wish, retry: group })
  } catch (thrown) {
    if (!isKonorError(thrown, 'KONOR_PLAN_NOTHING_HELD')) throw thrown
    return compileJob(preparation, { documents: [], touched: [], removed: [], relayered: [] })
  }
}

/**
 * Edits that waited behind a change which was taken back since: they were declared on top of it, and are made anew from
 * what the groups run now.
 */
function setsMadeAnew(preparation: Preparation, { edits = [], groups }: JobContext) {
  return edits.flatMap(({ path }) => {
    const entries = baselineOf(preparation, path, groups)
    const head = declaredSet(preparation, path)
    if (entries === undefined) return []
    const changed = changeOf(path, head, entries, head.labels)
    if (changed === undefined || changed.change.declare === null) return []
    const origin = { file: 'request', line: 1 }
    const document: ManifestDocument = { kind: 'ConfigSet', path, labels: head.labels, entries, origin }
    return [{ document, redeclared: { path, declare: changed.change.declare }, blobs: changed.blobs }]
  })
}

/**
 * Chooses the nodes that a rollout goes to next, from the state as it is when the answer is folded. It walks the
 * group's nodes once for each wave, so that the rollout need not for each fact.
 */
const cohortStep: StepExecutor = {
  class: 'pure',
  perform: effect =>
    Promise.resolve(({ view }) => {
      const { group, revision } = effect.data as { readonly group: string; readonly revision: number }
      return { event: { type: 'CHOSEN', ...(chosenFor(view, group, revision) as unknown as CborRecord) } }
    }),
  failed: () => ({ type: 'NOT_CHOSEN' }),
}

type CborRecord = Readonly<Record<string, CborValue>>

function chosenFor(view: StateView, group: string, revision: number): Chosen | undefined {
  const record = view.get(rolloutAddress(group, revision))
  if (record === undefined || isDone(record)) return undefined
  const nodes = view
    .listBelow(`sub/${group}/`)
    .filter(one => isIn(one, 'following'))
    .map(one => contextOf(one))
  return chooseFor(contextOf(record), nodes, node => {
    const known = view.get(nodeAddress(node))
    return known === undefined ? {} : contextOf(known).labels
  })
}

/**
 * @param nodes those that the group counts, with the standing that it was told last: the rollout hears of every change
 *   from there.
 */
export function chooseFor(
  rollout: RolloutContext,
  nodes: readonly { readonly node: string; readonly told: CountedNode }[],
  labelsOf: (node: string) => Readonly<Record<string, string>>,
): Chosen | undefined {
  if (rollout.cohort === undefined) return undefined
  const candidates = nodes.map(({ node, told }) => ({
    name: node,
    offline: told.offline,
    // One that has told nothing yet may have some.
    programs: told.programs ?? 'running',
    counts: !told.offline || phaseFor(told, rollout) !== 'pending',
    labels: () => labelsOf(node),
  }))
  const chosen = chooseNodes(candidates, rollout.cohort)
  const programsOf = (programs: Counts | undefined): Pick<Chosen, 'programs'> =>
    programs === undefined || rollout.programs === undefined ? {} : { programs }
  if (chosen.members === null) return { ...chosen, counts: rollout.counts, ...programsOf(rollout.programs) }
  const members = new Set(chosen.members)
  const offered = nodes.filter(({ node }) => members.has(node))
  const add = (count: typeof recount): Counts =>
    offered.reduce((sum, { told }) => count(sum, rollout, null, told), NO_COUNTS)
  return { ...chosen, counts: add(recount), ...programsOf(add(recountPrograms)) }
}

/** Steps that read the state and the clock, and reach nothing outside. */
export const pureSteps = { compile: compileStep, cohort: cohortStep, calendar: calendarStep } as const
