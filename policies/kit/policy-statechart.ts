import { optionNamed } from '../../actors/domain/policy-options.ts'
import {
  type AnyStatechart,
  defineStatechart,
  type Stamped,
  type StateConfig,
  type StepControl,
} from '../../actors/domain/statechart.ts'
import { withComparisonNotes } from '../vocabulary/comparison-record.ts'
import type { PolicyContext, PolicyEvent } from '../vocabulary/context.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'
import { SINCE } from '../../actors/domain/fold-version.ts'
import type { ActorEvent, Stamp } from '../../actors/domain/instruction.ts'
import { policyGuards, progressSteps } from '../vocabulary/guards.ts'
import { type OfferTo, plannedListOf, policyIntents } from '../vocabulary/intents.ts'
import { statechartNameOf, type PolicyDefinition } from '../vocabulary/policy-definition.ts'
import {
  type WatchResult,
  withoutStatus,
  withRequestResult,
  withWatchResult,
} from '../vocabulary/request-record.ts'
import { BAKE_TIMEOUT_PARTS } from './bake-options.ts'
import { withObserving } from './check-machine.ts'
import { passLossGate } from './loss-gate.ts'

/** Maximum number of finished policy runs that stay readable. */
const POLICY_RUNS_KEPT_MAX = 200

/** Builds the statechart that runs a policy, by binding its config to the vocabulary's guards and intents. */
export function policyStatechartOf(policy: PolicyDefinition): AnyStatechart {
  return statechartOfMachine(statechartNameOf(policy), policy.machine, policy.defaults)
}

/** Builds the statechart for any config that uses only the vocabulary. */
function statechartOfMachine(
  name: string,
  machine: StateConfig,
  defaults: PolicyDefinition['defaults'] = {},
): AnyStatechart {
  return defineStatechart<PolicyContext>()({
    kind: 'policy-run',
    name,
    retain: POLICY_RUNS_KEPT_MAX,
    initialContext: input => input,
    // `check-machine.ts` validates the names in a custom policy.
    config: machine as never,
    intercept(run, event) {
      if (event.type === 'REQUESTS_WATCHED') recordWatchResult(run, event)
      else if (event.type === 'STALLED') suspendTimeouts(run, event['isStalled'] === true)
      else passLossGate(run, event)
    },
    guards: policyGuards,
    updates: {
      observe,
      forget: () => ({ verdict: undefined, findings: undefined, calendar: undefined, heard: undefined }),
      'mark-progress': markProgress,
      listen: markProgress,
      // Each request clears the previous result, so that no guard decides on stale data.
      offer: (context, _: unknown, { to }: { readonly to: OfferTo }) => ({
        offers: (context.offers ?? 0) + 1,
        wave: (context.wave ?? 0) + 1,
        plan: plannedListOf(context, to) && null,
        offered: null,
        reach: undefined,
        checksDueMs: undefined,
      }),
      check: () => ({ verdict: null, requestsSeq: undefined }),
      'check-wave': () => ({ verdict: null, requestsSeq: undefined }),
      'check-requests': startRequestCheck,
      'ask-calendar': () => ({ calendar: null }),
      pause: (_, { at }: { readonly at: Stamp }, { reason }: { readonly reason: string }) =>
        at.fold < SINCE.processHealth ? {} : { pauseReason: reason },
      resume: ({ pauseReason }) => (pauseReason === undefined ? {} : { pauseReason: undefined }),
    },
    instructions: policyIntents,
    delays: Object.fromEntries(
      delaysIn(machine).map(delay => [
        delay,
        (context: PolicyContext) => delayMs(delay, context, optionNamed(defaults, delay)),
      ]),
    ),
  })
}

/** Silence is no rejection, so no timeout rolls back or pauses an urgent change that waits only for silent nodes. */
function suspendTimeouts(run: StepControl<PolicyContext>, isStalled: boolean): void {
  for (const { id, delayMs } of run.stateTimers()) run.setTimer(id, isStalled ? null : delayMs)
}

function recordWatchResult(run: StepControl<PolicyContext>, event: ActorEvent): void {
  const { requests } = run.context
  if (requests) run.update({ requests: withWatchResult(requests, event['result'] as unknown as WatchResult) })
}

function startRequestCheck(
  { options, requests, checksDueMs = 0 }: PolicyContext,
  { at }: Stamped,
): Partial<PolicyContext> {
  const every = String(options['checkEvery'])
  const isDue = isDuration(every) && at.timeMs >= checksDueMs
  return {
    verdict: null,
    requestsSeq: at.seq,
    ...(requests?.status && { requests: withoutStatus(requests) }),
    ...(isDue && { checksDueMs: at.timeMs + durationMs(every) }),
  }
}

function markProgress({ counts }: PolicyContext): Partial<PolicyContext> {
  return { heard: progressSteps(counts) }
}

/** Records the latest event of each kind. Ignores cohort counts that belong to an earlier offer. */
function observe(context: PolicyContext, event: PolicyEvent & Stamped): Partial<PolicyContext> {
  switch (event.type) {
    case 'FACTS': {
      const { counts, programs, offered, reach, trouble } = event
      const verdict = trouble !== context.trouble && { trouble }
      const all = { counts, ...(programs === undefined ? {} : { programs }) }
      if (offered === undefined || offered.offer !== context.offers || context.offered === undefined)
        return context.isUrgent ? { ...all, ...verdict } : all
      return {
        ...all,
        ...verdict,
        offered: offered.counts,
        ...(offered.plan && { plan: offered.plan }),
        ...(reach && { reach }),
        ...(reach === 'empty' && offered.counts.nodes === 0 && { emptyFirstWaves: context.wave ?? 0 }),
        ...(offered.programs === undefined ? {} : { offeredPrograms: offered.programs }),
      }
    }
    case 'CHECKED': {
      const { verdict, findings, requests: result, comparisons: notes, at } = event
      const requests = result && withRequestResult(context.requests, result, context.wave ?? 1, at.wallMs)
      const comparisons = notes && withComparisonNotes(context.comparisons, notes, context.wave ?? 1)
      return { verdict, findings, ...(requests && { requests }), ...(comparisons && { comparisons }) }
    }
    case 'CALENDAR':
      return { calendar: { open: event.open, waitMs: event.waitMs, reason: event.reason } }
    default:
      return {}
  }
}

/**
 * A single number with a unit never names an option, whatever `with` contains. Other durations may, because old
 * rollouts that predate that syntax must still replay.
 */
function isLiteralDuration(delay: string): boolean {
  return /^[1-9][0-9]{0,8}(ms|[smhd])$/.test(delay)
}

/**
 * An `after` key is a duration or the name of a duration option. `calendar` waits until the next calendar check is
 * due.
 */
function delayMs(delay: string, { options, calendar }: PolicyContext, byDefault: unknown): number {
  if (delay === 'calendar') return calendar?.waitMs ?? 0
  if (delay === 'bakeTimeout' && optionNamed(options, delay) === undefined)
    return BAKE_TIMEOUT_PARTS.reduce(
      (sumMs, part) => sumMs + durationMs(String(optionNamed(options, part))),
      0,
    )
  const option = isLiteralDuration(delay) ? undefined : (optionNamed(options, delay) ?? byDefault)
  return durationMs(String(option ?? delay))
}

function delaysIn({ after = {}, states = {} }: StateConfig): string[] {
  return [...new Set([...Object.keys(after), ...Object.values(states).flatMap(delaysIn)])]
}

/** A custom statechart from a manifest. It is plain JSON that was validated at declaration. */
export type PolicyMachine = StateConfig

const PREFIX = 'policy:own@'

/**
 * The name of a custom statechart contains its whole config. A rollout therefore finishes with the config that it
 * started with, even if the policy changes, and a journal replays without other data.
 */
export function customStatechartName(machine: PolicyMachine): string {
  return `${PREFIX}${JSON.stringify(machine)}`
}

/** Builds a custom statechart from its name. Returns undefined for any other name. */
export function customStatechartNamed(name: string): AnyStatechart | undefined {
  const machine = machineNamed(name)
  return machine && statechartOfMachine(name, withObserving(machine))
}

export function isCustomStatechart(name: string): boolean {
  return name.startsWith(PREFIX)
}

export function machineNamed(name: string): PolicyMachine | undefined {
  return isCustomStatechart(name) ? (JSON.parse(name.slice(PREFIX.length)) as PolicyMachine) : undefined
}
