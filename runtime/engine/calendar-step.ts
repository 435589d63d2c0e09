import { type Calendar, calendarAt } from '../calendar/calendar-at.ts'
import type { GroupRevision } from '../../actors/group/context.ts'
import { rolloutAddress } from '../../actors/vocabulary/addresses.ts'
import { contextOf } from '../kernel/actor-record.ts'
import type { StateView } from '../kernel/kernel-state.ts'
import { groupNamed } from './group-named.ts'
import type { StepExecutor } from './step-runner.ts'

/**
 * Looks at the calendar of a policy. Rules of time zones differ from machine to machine and from year to year: they
 * must not be part of the fold, their answer is.
 */
export const calendarStep: StepExecutor = {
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
