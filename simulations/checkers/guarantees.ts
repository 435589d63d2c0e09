import { acceptedJobsEnd } from './accepted-jobs-end.ts'
import { impossibleStates } from './actor-states.ts'
import { allowedRevisions } from './allowed-revisions.ts'
import { announcedRollbacks } from './announced-rollbacks.ts'
import { auditedChanges } from './audited-changes.ts'
import { noDamageUsed, intactHashChain } from './bounds-and-damage.ts'
import { timeOf } from './change-history.ts'
import { completeRollbacks } from './complete-rollbacks.ts'
import { conflictsWait } from './conflicts-wait.ts'
import { consistentViews } from './consistent-views.ts'
import { deliveredOptions } from './delivered-options.ts'
import { effectsOnce } from './effects-once.ts'
import { asViolations, type Evidence, type Violation, type ReadRecord } from './evidence.ts'
import { exactLimits } from './exact-limits.ts'
import { freshReads } from './fresh-reads.ts'
import { accurateGroups } from './accurate-groups.ts'
import { accurateJobs } from './accurate-jobs.ts'
import { immediateUndos } from './immediate-undos.ts'
import { followedPlans } from './followed-plans.ts'
import { quorumCommits } from './quorum-commits.ts'
import { liveNodes } from './live-nodes.ts'
import { lostNodes } from './lost-nodes.ts'
import { needlessStops } from './needless-stops.ts'
import { newGroups } from './new-groups.ts'
import { oneWriter } from './one-writer.ts'
import { orderedEvents } from './ordered-events.ts'
import { policyLimits } from './policy-limits.ts'
import { policyProgress } from './policy-progress.ts'
import { releasedValues } from './released-values.ts'
import { repeatingWaves } from './repeating-waves.ts'
import { replacedValues } from './replaced-values.ts'
import { returningNodes } from './returning-nodes.ts'
import { rolloutControls } from './rollout-controls.ts'
import { deterministicFold } from './deterministic-fold.ts'
import { soakEvidence } from './soak-evidence.ts'
import { accurateReasons } from './accurate-reasons.ts'
import { untestedKeys } from './untested-keys.ts'
import { completeBakes } from './complete-bakes.ts'
import { upstreamFirst } from './upstream-first.ts'
import { urgentChanges } from './urgent-changes.ts'
import { isDone } from '../../runtime/core/kernel/actor-record.ts'
import type { KernelState } from '../../runtime/core/kernel/kernel-state.ts'
import { REGISTRY } from '../../runtime/modules.ts'
import { groupView } from '../../runtime/server/central/reads/group-view.ts'
import { jobView } from '../../runtime/server/central/reads/job-view.ts'
import { customGroups } from '../cluster/topology.ts'
import type { ViewSample } from '../workload/on-call.ts'
import { ReferenceFinder } from '../../runtime/core/replay/referenced-blobs.ts'
import { describeMissingBlob } from '../../runtime/journal/blob-references.ts'

type Checker = (evidence: Evidence) => Violation[]

/** Checkers that need only the journal, even one that predates the run. */
const JOURNAL_CHECKERS: readonly Checker[] = [
  acceptedJobsEnd,
  quorumCommits,
  oneWriter,
  conflictsWait,
  auditedChanges,
  intactHashChain,
]

/** Checkers that also need external observations. */
const EXTERNAL_CHECKERS: readonly Checker[] = [
  allowedRevisions,
  announcedRollbacks,
  effectsOnce,
  noDamageUsed,
  liveNodes,
  freshReads,
  completeBakes,
  upstreamFirst,
  soakEvidence,
  untestedKeys,
  newGroups,
  returningNodes,
  replacedValues,
  immediateUndos,
  urgentChanges,
  policyLimits,
  policyProgress,
  rolloutControls,
  needlessStops,
  completeRollbacks,
  releasedValues,
  accurateGroups,
  accurateJobs,
  consistentViews,
  orderedEvents,
  accurateReasons,
  followedPlans,
  deliveredOptions,
  lostNodes,
  repeatingWaves,
  exactLimits,
]

const CHANGE_EVENT = /^(?:job|group|rollout|cluster)\./

/**
 * Returns the run's violations of the guarantees in `docs/architecture.md`. `run/calm.ts` checks guarantee 5
 * (convergence) while the cluster settles. The returned evidence also has the API's views from a replay.
 */
export function checkGuarantees(gathered: Evidence): {
  readonly evidence: Evidence
  readonly violations: Violation[]
} {
  const views = [...gathered.views]
  const custom = customGroups(gathered.topology)
  let states: string[] = []
  const references = new ReferenceFinder()
  const missing: string[] = []
  const folded = deterministicFold(gathered, (state, read) => {
    // The journal of a fork may have actors of older versions.
    if (gathered.isFork) return
    for (const actor of state.actors())
      if (actor.changedSeq === read.record.seq)
        for (const one of references.newIn(actor, actor.changedSeq))
          if (!gathered.blobs.has(one.digest)) missing.push(describeMissingBlob(one))
    views.push(...viewsAfter(state, read))
    if (states.length === 0)
      states = impossibleStates(state, custom).map(what => `${what}, ${timeOf(read.atMs)}`)
  })
  const evidence = { ...gathered, views: views.sort((a, b) => a.seq - b.seq) }
  const checkers = evidence.isFork ? JOURNAL_CHECKERS : [...JOURNAL_CHECKERS, ...EXTERNAL_CHECKERS]
  return {
    evidence,
    violations: [
      ...folded,
      ...checkers.flatMap(holds => holds(evidence)),
      ...asViolations(21, states),
      ...asViolations(12, missing),
    ],
  }
}

/**
 * Returns what the API shows after a record: all groups, the unfinished jobs, and the jobs that the record ends.
 * Returns nothing if the record has no event of a change and no result of an effect.
 */
function viewsAfter(view: KernelState, { record, atMs, inputs, outputs }: ReadRecord): ViewSample[] {
  if (!outputs.some(({ type }) => CHANGE_EVENT.test(type)) && !inputs.some(({ route }) => route === 'effect'))
    return []
  const { seq } = record
  const at = { view, position: view.position, registry: REGISTRY }
  const groups = view.list('group').flatMap(one => (isDone(one) ? [] : groupView(view, one, record)))
  const jobs = view.list('job').flatMap(one => (isDone(one) && one.changedSeq < seq ? [] : jobView(at, one)))
  return [{ atMs, seq, groups, jobs }]
}
