import { calendarProblems, freezes, windows } from './kit/calendar-options.ts'
import { duration, then } from './kit/option-schemas.ts'
import { ABORT, PAUSE } from './kit/usual-moves.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/**
 * Lets a rollout begin only when the calendar does. Then another policy decides. Going back is never held up.
 */
export const constrained: PolicyDefinition = {
  name: 'constrained',
  version: 1,
  summary: 'waits until the calendar lets a rollout begin, and hands over to another policy',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      windows: {
        ...windows,
        description:
          'when rollouts may begin: `{ days: mon-fri, from: "09:00", to: "16:30", zone }`; none: always',
      },
      freezes: {
        ...freezes,
        description:
          'when none may begin: `{ from: "2026-12-23", to: "2027-01-02", zone }`, the last day included',
      },
      maxNodes: { type: 'integer', minimum: 1, description: 'a plan that reaches more nodes is refused' },
      every: { ...duration, description: 'least time between two rollouts of a group' },
      then: { ...then, description: 'the policy that decides the rest' },
    },
  },
  check: calendarProblems,
  defaults: { windows: [], freezes: [], then: 'eventual' },
  machine: {
    initial: 'asking',
    states: {
      asking: {
        description: 'the calendar is looked at',
        entry: 'ask-calendar',
        always: [
          { guard: 'calendar-open', target: 'open' },
          { guard: 'calendar-closed', target: 'closed' },
        ],
        on: {
          FACTS: { actions: 'observe' },
          CALENDAR: { actions: 'observe' },
          PROMOTE: 'open',
          PAUSE,
          ABORT,
        },
      },
      closed: {
        description: 'the calendar does not let it begin; `konor rollout promote` does',
        on: { FACTS: { actions: 'observe' }, PROMOTE: 'open', PAUSE, ABORT },
        after: { calendar: 'asking' },
      },
      paused: {
        on: { FACTS: { actions: 'observe' }, RESUME: { target: 'asking', actions: 'resume' }, ABORT },
      },
      open: { type: 'final', entry: 'proceed' },
      undone: { type: 'final' },
    },
  },
}
