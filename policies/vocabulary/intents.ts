import { optionNamed } from '../../actors/domain/policy-options.ts'
import { policyRunAddress, rolloutAddress } from '../../actors/domain/addresses.ts'
import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import { isRepeating, type WaveList, type WaveSize } from '../../actors/domain/cohort.ts'
import { durationMs, isDuration } from '../../actors/domain/duration.ts'
import { emit, type EventOf, type Instruction, type Stamp, send } from '../../actors/domain/instruction.ts'
import type { PolicyContext } from './context.ts'

type TriggerEvent = { readonly expectsReply?: boolean; readonly at: Stamp }
type ReasonParams = { readonly reason: string }

/** Rollback reasons to which the findings of the last `check` are appended. */
const REASONS_WITH_FINDINGS = new Set(['check-failed', 'inconclusive'])

/** The reason of a pause after the requests of a wave gave no verdict in time. */
export const REQUESTS_UNCLEAR = 'requests-unclear'

/**
 * The nodes for an offer: a literal reach, an option, or the next item of a list option.
 * With `rest`, the nodes that the list omits follow it.
 */
export type OfferTo =
  | WaveSize
  | { readonly option: string }
  | { readonly nextOf: string; readonly rest?: boolean }

/** The intents that a policy may emit. The rollout executes them. */
export const policyIntents = {
  /**
   * Adds nodes to the cohort. Every rollout of a group selects nodes in the same order. Until the selection completes,
   * no guard on cohort progress passes.
   */
  offer: (context: PolicyContext, _: unknown, { to, control }: OfferParams) => {
    const { group, options, offers = 0, wave = 0 } = context
    const list = plannedListOf(context, to)
    const compared = control === undefined ? null : waveSizeOf(context, control)
    return sendToRollout(context, {
      type: 'OFFER',
      offer: offers + 1,
      to: waveSizeOf(context, to) ?? '100%',
      ...(compared === null ? {} : { control: compared }),
      ...(list && { list }),
      salt: String(options['salt'] ?? group),
      wave: wave + 1,
      of: wavesOf(context, to),
    })
  },
  /** Requests a verdict on the nodes that have the candidate. It arrives as `CHECKED`. */
  check: (context: PolicyContext, event: TriggerEvent) => checkEffect(context, event, {}),
  /**
   * Like `check`, but uses only measurements from the last `bake`, because earlier waves are no evidence for this one.
   */
  'check-wave': (context: PolicyContext, event: TriggerEvent) =>
    checkEffect(context, event, lastBake(context)),
  /** Requests a verdict on the wave's failed requests. Once per `checkEvery`, it also fails if one of `checks` does. */
  'check-requests': (context: PolicyContext, event: TriggerEvent) =>
    checkEffect(context, event, {
      ...lastBake(context),
      requestsSeq: event.at.seq,
      ...(event.at.timeMs < (context.checksDueMs ?? Infinity) && { checks: [] }),
    }),
  /** Checks whether a rollout may start now. The result arrives as `CALENDAR`. */
  'ask-calendar': ({ group, revision, options }: PolicyContext, { at }: TriggerEvent): Instruction => ({
    do: 'effect',
    key: `${policyRunAddress(group, revision)}#calendar.${at.seq}`,
    kind: 'calendar',
    data: { group, revision, options },
  }),
  /** Hands over to the policy in the `then` option. Allowed only in a final state. */
  proceed: (context: PolicyContext, event: TriggerEvent) => [
    ...replyIfExpected(event),
    sendToRollout(context, { type: 'PROCEED' }),
  ],
  /** Lets every node fetch and fsync the candidate and run its processes' prepare handlers. */
  stage: (context: PolicyContext) => sendToRollout(context, { type: 'STAGE' }),
  /** Lets every node that staged the candidate serve it to its processes. */
  activate: (context: PolicyContext) => sendToRollout(context, { type: 'ACTIVATE' }),
  /** Makes the candidate the group's committed revision. */
  commit: (context: PolicyContext) => sendToRollout(context, { type: 'COMMIT' }),
  /** Abandons the candidate. Nodes that may run it get the earlier content as a new revision. */
  rollback: (context: PolicyContext, event: TriggerEvent, { reason }: ReasonParams) => [
    ...replyIfExpected(event),
    sendToRollout(context, { type: 'ROLL_BACK', reason: withFinding(reason, context) }),
  ],
  /** Stops further nodes from starting until a caller resumes or aborts. */
  pause: (context: PolicyContext, event: TriggerEvent, { reason }: ReasonParams) => [
    ...replyIfExpected(event),
    sendToRollout(context, { type: 'HOLD', reason: withRequestFinding(reason, context) }),
  ],
  resume: (context: PolicyContext, event: TriggerEvent) => [
    ...replyIfExpected(event),
    sendToRollout(context, { type: 'CONTINUE' }),
  ],
  /** Ends the policy. */
  finish: (context: PolicyContext) => sendToRollout(context, { type: 'FINISH' }),
  /** Emits an event for users, with no effect on the rollout. */
  notify: ({ group, revision }: PolicyContext, _: unknown, { message }: { readonly message: string }) =>
    emit('policy.notified', { group, revision, message }),
} as const

interface OfferParams {
  readonly to: OfferTo
  readonly control?: OfferTo
}

function lastBake({ options }: PolicyContext): { readonly lastMs?: number } {
  const bake = String(options['bake'])
  return isDuration(bake) ? { lastMs: durationMs(bake) } : {}
}

function checkEffect(
  { group, revision, options }: PolicyContext,
  { at }: TriggerEvent,
  fields: Readonly<Record<string, CborValue>>,
): Instruction {
  return {
    do: 'effect',
    key: `${policyRunAddress(group, revision)}#check.${at.seq}`,
    kind: 'check',
    data: { group, revision, checks: options['checks'] ?? [], ...fields },
  }
}

/** Returns every wave that an offer can name. */
export function waveListOf(options: PolicyContext['options'], to: OfferTo): WaveList {
  if (isLiteral(to)) return { waves: [to], hasRest: false }
  const waves = [optionNamed(options, 'option' in to ? to.option : to.nextOf)]
    .flat()
    .map(wave => wave ?? '100%') as readonly WaveSize[]
  return { waves, hasRest: 'nextOf' in to && to.rest === true }
}

/** Whether only the selection can count the waves of a list. */
export function needsPlan({ waves, hasRest }: WaveList): boolean {
  return waves.some(isRepeating) || (hasRest && !waves.includes('100%'))
}

export function plannedListOf({ options, mayRepeatWaves }: PolicyContext, to: OfferTo): WaveList | undefined {
  if (!mayRepeatWaves) return undefined
  const list = waveListOf(options, to)
  return needsPlan(list) ? list : undefined
}

function isLiteral(to: OfferTo): to is WaveSize {
  return typeof to !== 'object' || 'where' in to || 'perLabel' in to || !('option' in to || 'nextOf' in to)
}

function waveSizeOf({ options, wave = 0 }: PolicyContext, to: OfferTo): WaveSize | null {
  if (isLiteral(to)) return to
  if ('option' in to) return (optionNamed(options, to.option) ?? null) as WaveSize | null
  const waves = optionNamed(options, to.nextOf) as readonly WaveSize[] | undefined
  return waves?.[wave] ?? null
}

function wavesOf({ options }: PolicyContext, to: OfferTo): number {
  const waves: CborValue | undefined =
    typeof to === 'object' && 'nextOf' in to ? optionNamed(options, to.nextOf) : undefined
  return Array.isArray(waves) ? waves.length : 1
}

function sendToRollout(
  { group, revision, steers: upgrade }: PolicyContext,
  event: EventOf<'rollout'>,
): Instruction {
  return send(upgrade ?? rolloutAddress(group, revision), event)
}

/** Replies to an admin control. Timers and facts expect no reply. */
function replyIfExpected({ expectsReply }: TriggerEvent): Instruction[] {
  return expectsReply === true ? [{ do: 'reply', body: null }] : []
}

function withRequestFinding(reason: string, { requests }: PolicyContext): string {
  return reason === REQUESTS_UNCLEAR && requests !== undefined ? `${reason}: ${requests.finding}` : reason
}

/** Appends the worst finding to the reason, which outlives this policy and is the first text that users read. */
function withFinding(reason: string, { findings = [] }: PolicyContext): string {
  const [worst] = REASONS_WITH_FINDINGS.has(reason) ? findings : []
  return worst === undefined ? reason : `${reason}: ${worst}`
}
