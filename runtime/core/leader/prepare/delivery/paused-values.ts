// The gate's pause condition: a plan that adds a value which a user paused in its group starts paused.

import { groupAddress, jobAddress } from '../../../../../actors/domain/addresses.ts'
import type { GroupPlan } from '../../../../../actors/domain/group-plan.ts'
import { isSameLayering } from '../../../../../actors/domain/layering.ts'
import type { Pin } from '../../../../../actors/domain/revision.ts'
import type { GroupContext, Pause } from '../../../../../actors/group/context.ts'
import { pausesOf } from '../../../../../actors/group/pauses.ts'
import { type JobContext, outcomeIn } from '../../../../../actors/job/context.ts'
import { readerOf } from '../../../governance/reader.ts'
import { contextAt } from '../../../kernel/actor-record.ts'
import type { StateView } from '../../../kernel/kernel-state.ts'
import { changedKeys } from '../../../manifest/edit-entries.ts'
import type { Entries } from '../../../manifest/manifest-document.ts'
import { NO_ENTRIES } from '../../../planner/observed.ts'
import { keysText, sameAt, valueIn } from '../../committed-values.ts'
import { jobsChanging, jobsRelayering, mayStillDeliver } from '../../job-scope.ts'
import type { Preparation } from '../../preparation.ts'
import { groupNamed } from '../../state-queries.ts'
import { hasPartOfLayers } from '../versions/stopped-changes.ts'

/** Returns a plan's fields about pauses. An immediate job delivers only its own values, so no pause holds it. */
export function pauseFields(
  preparation: Preparation,
  plan: GroupPlan,
  load: (pin: Pin) => Entries,
  isImmediate: boolean,
): Pick<GroupPlan, 'isPaused' | 'lastPause'> {
  const group = groupNamed(preparation.view, plan.group)
  const pauses = group === undefined ? [] : pausesOf(group)
  const last = pauses.at(-1)
  if (group === undefined || last === undefined) return {}
  const isPaused = !isImmediate && pauses.some(one => addsPausedValue(preparation, group, one, plan, load))
  return { lastPause: last.revision, ...(isPaused && { isPaused }) }
}

/** A value stays paused while a job from the time of the pause, or its successor, is open and was not stopped. */
function addsPausedValue(
  preparation: Preparation,
  { name, committed }: GroupContext,
  { content, base, endedSeq = Infinity }: Pause,
  plan: GroupPlan,
  load: (pin: Pin) => Entries,
): boolean {
  const { view } = preparation
  const isBound = (job: JobContext): boolean =>
    (mayStillDeliver(view, job, name) || outcomeIn(job.outcomes, name)?.outcome === 'committed') &&
    continuesJobFrom(view, job, endedSeq)
  const hasLayers =
    (base === null || !isSameLayering(base, content)) && jobsRelayering(view, name).some(isBound)
  if (hasLayers && committed !== null && hasPartOfLayers(content, committed, plan)) return true
  if (!hasLayers && !content.sets.some(path => jobsChanging(view, path).some(isBound))) return false
  return content.sets.some(path => {
    if (plan.pins[path] === undefined || content.pins[path]?.digest === base?.pins[path]?.digest) return false
    const entriesIn = (one: Pause['base']): Entries => (one?.pins[path] ? load(one.pins[path]) : NO_ENTRIES)
    const [paused, planned] = [entriesIn(content), entriesIn(plan)]
    const added = changedKeys(entriesIn(committed), planned)
    const isSame = sameAt(preparation.seals, path)
    return [...changedKeys(entriesIn(base), paused)].some(
      key => added.has(key) && isSame(key, valueIn(paused, key), valueIn(planned, key)),
    )
  })
}

/** Whether a job, or one that it took over, was accepted by this record. */
function continuesJobFrom(view: StateView, job: JobContext, seq: number): boolean {
  const chain = [job]
  for (const { createdSeq, replaces = [] } of chain) {
    if (createdSeq <= seq) return true
    chain.push(...replaces.flatMap(id => contextAt(view, jobAddress(id)) ?? []))
  }
  return false
}

export function pauseWarnings(
  { view }: Preparation,
  principal: string,
  plans: readonly GroupPlan[],
): readonly string[] {
  const paused = plans.filter(({ isPaused }) => isPaused).map(({ group }) => group)
  if (paused.length === 0) return []
  const reader = readerOf(view, principal)
  const visible = paused.filter(name => reader.mayList(groupAddress(name)))
  const where = visible.length === 0 ? 'a group that you cannot view' : keysText(visible)
  const group = visible.length === 1 ? where : 'GROUP'
  return [`a user paused a rollout in ${where}, so this change waits there for konor rollout resume ${group}`]
}
