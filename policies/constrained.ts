import { RECOMMENDED_POLICY } from '../actors/domain/policy-presets.ts'
import { calendarProblems, freezes, windows } from './kit/calendar-options.ts'
import { duration, then } from './kit/option-schemas.ts'
import { ABORT, PAUSE } from './kit/shared-transitions.ts'
import type { PolicyDefinition } from './vocabulary/policy-definition.ts'

/** Starts a rollout only when the calendar allows it, then hands over to another policy. It never delays a rollback. */
export const constrained: PolicyDefinition = {
  name: 'constrained',
  version: 1,
  summary: 'waits for an allowed time window, and then continues with another policy',
  options: {
    type: 'object',
    additionalProperties: false,
    properties: {
      windows: {
        ...windows,
        description:
          'when a rollout may start, as `{ days: mon-fri, from: "09:00", to: "16:30", zone }`. Default: any time',
      },
      freezes: {
        ...freezes,
        description:
          'when no rollout may start, as `{ from: "2026-12-23", to: "2027-01-02", zone }`. The last day is included',
      },
      maxNodes: {
        type: 'integer',
        minimum: 1,
        description: 'central rejects a plan that reaches more nodes',
      },
      every: { ...duration, description: 'the minimum time between two rollouts of a group' },
      then: { ...then, description: 'the policy for the rest of the rollout' },
    },
  },
  check: calendarProblems,
  defaults: { windows: [], freezes: [], then: RECOMMENDED_POLICY },
  machine: {
    initial: 'asking',
    states: {
      asking: {
        description: 'checking the calendar',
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
        description: 'waiting for the calendar, or for `konor rollout promote`',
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
