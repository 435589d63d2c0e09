import { type AnyChart, defineChart, type StateConfig } from '../../actors/vocabulary/chart.ts'
import type { PolicyContext, PolicyEvent } from '../vocabulary/context.ts'
import { durationMs } from '../../actors/vocabulary/duration.ts'
import { SINCE } from '../../actors/vocabulary/fold-version.ts'
import type { Stamp } from '../../actors/vocabulary/instruction.ts'
import { policyGuards, stepsOf } from '../vocabulary/guards.ts'
import { policyIntents } from '../vocabulary/intents.ts'
import { chartNameOf, type PolicyDefinition } from '../vocabulary/policy-definition.ts'
import { BAKE_TIMEOUT_PARTS } from './bake-options.ts'
import { withObserving } from './check-machine.ts'

/** Policy runs that ended and stay readable. */
const POLICY_RUNS_KEPT_MAX = 200

/** The chart that runs a policy: its machine with the vocabulary's guards and intents. */
export function policyChartOf(policy: PolicyDefinition): AnyChart {
  return chartOfMachine(chartNameOf(policy), policy.machine, policy.defaults)
}

/** The same for any machine that keeps to the vocabulary. */
function chartOfMachine(
  name: string,
  machine: StateConfig,
  defaults: PolicyDefinition['defaults'] = {},
): AnyChart {
  return defineChart<PolicyContext>({
    kind: 'policy-run',
    name,
    retain: POLICY_RUNS_KEPT_MAX,
    initialContext: input => input as unknown as PolicyContext,
    config: machine,
    guards: policyGuards,
    updates: {
      observe,
      forget: () => ({ verdict: undefined, findings: undefined, calendar: undefined, heard: undefined }),
      'mark-progress': markProgress,
      listen: markProgress,
      // What an intent asks for is not known yet: what was known of it before decides nothing any more.
      offer: ({ offers = 0, wave = 0 }) => ({ offers: offers + 1, wave: wave + 1, offered: null }),
      check: () => ({ verdict: null }),
      'check-wave': () => ({ verdict: null }),
      'ask-calendar': () => ({ calendar: null }),
      pause: (_, { at }: { readonly at: Stamp }, { reason }: { readonly reason: string }) =>
        (at.fold ?? 0) < SINCE.processHealth ? {} : { pauseReason: reason },
      resume: ({ pauseReason }) => (pauseReason === undefined ? {} : { pauseReason: undefined }),
    },
    instructions: policyIntents,
    delays: Object.fromEntries(
      delaysIn(machine).map(delay => [
        delay,
        (context: PolicyContext) => delayMs(delay, context, defaults[delay]),
      ]),
    ),
  })
}

function markProgress({ counts }: PolicyContext): Partial<PolicyContext> {
  return { heard: stepsOf(counts) }
}

/** The latest word of each kind. Counters that belong to an offer before the last one come too late. */
function observe(context: PolicyContext, event: PolicyEvent): Partial<PolicyContext> {
  switch (event.type) {
    case 'FACTS': {
      const { counts, programs, offered } = event
      const all = { counts, ...(programs === undefined ? {} : { programs }) }
      if (offered === undefined || offered.offer !== context.offers || context.offered === undefined)
        return all
      return {
        ...all,
        offered: offered.counts,
        ...(offered.programs === undefined ? {} : { offeredPrograms: offered.programs }),
      }
    }
    case 'CHECKED':
      return { verdict: event.verdict, findings: event.findings }
    case 'CALENDAR':
      return { calendar: { open: event.open, waitMs: event.waitMs, reason: event.reason } }
    default:
      return {}
  }
}

/**
 * One number with its unit never names an option, whatever is in `with`. Other durations may: rollouts are replayed
 * that began when these were no durations yet.
 */
function isPlain(delay: string): boolean {
  return /^[1-9][0-9]{0,8}(ms|[smhd])$/.test(delay)
}

/** An `after` says how long, or names the option that does; `calendar` waits until it is worth asking again. */
function delayMs(delay: string, { options, calendar }: PolicyContext, byDefault: unknown): number {
  if (delay === 'calendar') return calendar?.waitMs ?? 0
  if (delay === 'bakeTimeout' && options[delay] === undefined)
    return BAKE_TIMEOUT_PARTS.reduce((sumMs, part) => sumMs + durationMs(String(options[part])), 0)
  const option = isPlain(delay) ? undefined : (options[delay] ?? byDefault)
  return durationMs(String(option ?? delay))
}

function delaysIn({ after = {}, states = {} }: StateConfig): string[] {
  return [...new Set([...Object.keys(after), ...Object.values(states).flatMap(delaysIn)])]
}

/** A machine of an author's own, as a manifest has it: plain JSON, checked when it was declared. */
export type PolicyMachine = StateConfig

const PREFIX = 'policy:own@'

/**
 * The name of an author's chart is its machine. So a rollout ends on the very machine that it began with, whatever
 * becomes of the policy, and a journal needs nothing else to be folded again.
 */
export function ownChartName(machine: PolicyMachine): string {
  return `${PREFIX}${JSON.stringify(machine)}`
}

/** The chart of such a name; undefined for every other name. */
export function ownChartNamed(name: string): AnyChart | undefined {
  const machine = machineNamed(name)
  return machine && chartOfMachine(name, withObserving(machine))
}

export function machineNamed(name: string): PolicyMachine | undefined {
  return name.startsWith(PREFIX) ? (JSON.parse(name.slice(PREFIX.length)) as PolicyMachine) : undefined
}
