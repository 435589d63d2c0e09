import { policyRunAddress, rolloutAddress } from '../../actors/vocabulary/addresses.ts'
import type { CborValue } from '../../actors/vocabulary/canonical/cbor-value.ts'
import type { Reach } from '../../actors/vocabulary/cohort.ts'
import { durationMs, isDuration } from '../../actors/vocabulary/duration.ts'
import { emit, type Instruction, type Stamp, tell } from '../../actors/vocabulary/instruction.ts'
import type { PolicyContext } from './context.ts'

type Asked = { readonly expectsReply?: boolean; readonly at: Stamp }
type Because = { readonly reason: string }

/** Reasons to roll back that the findings of the last `check` explain. */
const BY_FINDING = new Set(['check-failed', 'inconclusive'])

/** The nodes that an offer is for: said in the chart, by an option, or by the next item of an option that is a list. */
export type OfferTo = Reach | { readonly option: string } | { readonly nextOf: string }

/** The intents a policy may emit; the rollout carries them out. */
export const policyIntents = {
  /**
   * Some nodes may have the candidate, in addition to those that may already. The same ones come first in every rollout
   * of a group. Until they are chosen no guard holds that asks how far they are.
   */
  offer: (context: PolicyContext, _: unknown, { to, control }: OfferParams) => {
    const { group, options, offers = 0, wave = 0 } = context
    const compared = control === undefined ? null : reachOf(context, control)
    return toRollout(context, {
      type: 'OFFER',
      offer: offers + 1,
      to: reachOf(context, to) ?? '100%',
      ...(compared === null ? {} : { control: compared }),
      salt: String(options['salt'] ?? group),
      wave: wave + 1,
      of: wavesOf(context, to),
    })
  },
  /** Asks for a verdict on the nodes that have it: `CHECKED` brings it. */
  check: (context: PolicyContext, event: Asked) => checkEffect(context, event, {}),
  /** The same by what was measured during the last `bake` alone: earlier waves prove nothing of this one. */
  'check-wave': (context: PolicyContext, event: Asked) => {
    const bake = String(context.options['bake'])
    return checkEffect(context, event, isDuration(bake) ? { lastMs: durationMs(bake) } : {})
  },
  /** Asks whether a rollout may begin now: `CALENDAR` brings the answer. */
  'ask-calendar': ({ group, revision, options }: PolicyContext, { at }: Asked) => ({
    do: 'effect' as const,
    key: `${policyRunAddress(group, revision)}#calendar.${at.seq}`,
    kind: 'calendar',
    data: { group, revision, options },
  }),
  /** This policy is done: the one of option `then` decides the rest. Only a final state may say so. */
  proceed: (context: PolicyContext, event: Asked) => [
    ...answer(event),
    toRollout(context, { type: 'PROCEED' }),
  ],
  /** Every node may fetch and fsync the candidate and ask its preparing processes. */
  stage: (context: PolicyContext) => toRollout(context, { type: 'STAGE' }),
  /** Every node that staged the candidate may serve it to its processes. */
  activate: (context: PolicyContext) => toRollout(context, { type: 'ACTIVATE' }),
  /** The candidate becomes what the group committed. */
  commit: (context: PolicyContext) => toRollout(context, { type: 'COMMIT' }),
  /** The candidate is given up; nodes that may run it get the content before it, as a new revision. */
  rollback: (context: PolicyContext, event: Asked, { reason }: Because) => [
    ...answer(event),
    toRollout(context, { type: 'ROLL_BACK', reason: explained(reason, context) }),
  ],
  /** Nothing new begins until somebody resumes or aborts. */
  pause: (context: PolicyContext, event: Asked, { reason }: Because) => [
    ...answer(event),
    toRollout(context, { type: 'HOLD', reason }),
  ],
  resume: (context: PolicyContext, event: Asked) => [
    ...answer(event),
    toRollout(context, { type: 'CONTINUE' }),
  ],
  /** Nothing is left to decide. */
  finish: (context: PolicyContext) => toRollout(context, { type: 'FINISH' }),
  /** Tells people; decides nothing. */
  notify: ({ group, revision }: PolicyContext, _: unknown, { message }: { readonly message: string }) =>
    emit('policy.notified', { group, revision, message }),
} as const

interface OfferParams {
  readonly to: OfferTo
  readonly control?: OfferTo
}

function checkEffect(
  { group, revision, options }: PolicyContext,
  { at }: Asked,
  span: Readonly<Record<string, number>>,
): Instruction {
  return {
    do: 'effect',
    key: `${policyRunAddress(group, revision)}#check.${at.seq}`,
    kind: 'check',
    data: { group, revision, checks: options['checks'] ?? [], ...span },
  }
}

function reachOf({ options, wave = 0 }: PolicyContext, to: OfferTo): Reach | null {
  if (typeof to !== 'object' || 'where' in to || 'perLabel' in to) return to
  if ('option' in to) return (options[to.option] ?? null) as Reach | null
  const waves = options[to.nextOf] as readonly Reach[] | undefined
  return waves?.[wave] ?? null
}

function wavesOf({ options }: PolicyContext, to: OfferTo): number {
  const waves: CborValue | undefined =
    typeof to === 'object' && 'nextOf' in to ? options[to.nextOf] : undefined
  return Array.isArray(waves) ? waves.length : 1
}

function toRollout(
  { group, revision, steers }: PolicyContext,
  event: Parameters<typeof tell>[1],
): Instruction {
  return tell(steers ?? rolloutAddress(group, revision), event)
}

/** An admin's control gets an answer; a deadline or a fact asks for none. */
function answer({ expectsReply }: Asked): Instruction[] {
  return expectsReply === true ? [{ do: 'reply', body: null }] : []
}

/** The reason with the worst finding: it outlives this policy, and is what people read first. */
function explained(reason: string, { findings = [] }: PolicyContext): string {
  const [worst] = BY_FINDING.has(reason) ? findings : []
  return worst === undefined ? reason : `${reason}: ${worst}`
}
