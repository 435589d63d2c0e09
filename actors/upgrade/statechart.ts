import type { Address } from '../domain/address.ts'
import { policyRunAddress, upgradeAddress } from '../domain/addresses.ts'
import { defineStatechart, type On } from '../domain/statechart.ts'
import { NO_COUNTS } from '../domain/counts.ts'
import { emit, type Instruction, spawn, type Stamp, send } from '../domain/instruction.ts'
import type { UpgradeCounts, UpgradeContext, UpgradeEvent, UpgradePlan } from './context.ts'
import { storedText } from '../domain/stored-text.ts'
import type { OutputNames } from '../domain/output-type.ts'

type Context = UpgradeContext
type Event<Type extends UpgradeEvent['type']> = On<UpgradeEvent, Type>

/** The pause reason that a policy uses when a wave times out. */
export const TIMED_OUT = 'progress-timeout'

const BEGIN = { target: 'rolling', actions: 'startNextUpgrade' } as const
const UNDO = { target: 'returning', actions: 'recordRequestedUndo' } as const
const announce = (what: OutputNames['upgrade']) => ({ type: 'announce', params: { what } }) as const

/**
 * Rolls a new offer version out to its deployments, as a rollout does for a group. The `gradual` policy makes the
 * decisions. This statechart records the policy's intents and reports progress to it.
 */
export const upgradeStatechart = defineStatechart<Context>()({
  kind: 'upgrade',
  name: 'upgrade@1',
  initialContext: (input, at) => initialUpgradeContext(input, 1, at),
  config: {
    initial: 'rolling',
    states: {
      rolling: {
        entry: [announce('started'), 'spawnPolicyRun'],
        on: {
          OFFER: { actions: ['setWave', announce('wave')] },
          COUNTED: { actions: ['setTally', 'resumeTimedOut', 'sendCountsToPolicy'] },
          HOLD: { actions: ['markPaused', announce('paused')] },
          CONTINUE: { actions: ['markResumed', announce('resumed')] },
          PASS_OVER: { actions: 'stopWaitingForWave' },
          COMMIT: { target: 'finishing', actions: 'stopPolicyRun' },
          ROLL_BACK: { target: 'returning', actions: ['stopPolicyRun', 'recordAutomaticRollback'] },
          UNDO: { target: 'returning', actions: ['stopPolicyRun', 'recordRequestedUndo'] },
          BEGIN: {
            target: 'rolling',
            reenter: true,
            actions: ['stopPolicyRun', announce('superseded'), 'startNextUpgrade'],
          },
        },
      },
      finishing: {
        description: 'The policy has finished. Operations that were skipped may still be open.',
        entry: 'clearTallyAndPause',
        on: {
          COUNTED: [
            { guard: 'hasOpenOperations', actions: 'setTally' },
            { guard: 'isAnyOffTarget', target: 'incomplete', actions: 'setTally' },
            { guard: 'isAnyOnlyCommitted', target: 'committed', actions: 'setTally' },
            { target: 'succeeded', actions: 'setTally' },
          ],
          UNDO,
          BEGIN: { target: 'rolling', actions: [announce('superseded'), 'startNextUpgrade'] },
        },
      },
      succeeded: {
        description: 'Every outdated deployment became ready on this version, unless its team pinned it.',
        entry: announce('succeeded'),
        on: { UNDO, BEGIN },
      },
      committed: {
        description:
          'As `succeeded`, but some deployments were only committed to Git and never seen running.',
        entry: announce('committed'),
        on: { UNDO, BEGIN },
      },
      incomplete: {
        description: 'The upgrade finished, but some deployments were skipped or failed.',
        entry: announce('incomplete'),
        on: { UNDO, BEGIN },
      },
      returning: {
        entry: ['clearTallyAndPause', announce('returning')],
        on: {
          COUNTED: [
            { guard: 'hasOpenOperations', actions: 'setTally' },
            { guard: 'isAnyOffTarget', target: 'stranded', actions: 'setTally' },
            { target: 'undone', actions: 'setTally' },
          ],
          BEGIN: { target: 'rolling', actions: [announce('superseded'), 'startNextUpgrade'] },
        },
      },
      undone: { entry: announce('undone'), on: { UNDO, BEGIN } },
      stranded: {
        description: 'The upgrade rolled back, but some deployments could not.',
        entry: announce('stranded'),
        on: { UNDO, BEGIN },
      },
    },
  },
  guards: {
    hasOpenOperations: (_, { tally }: Event<'COUNTED'>) => tally.open > 0,
    isAnyOnlyCommitted: (_, { tally }: Event<'COUNTED'>) => tally.unseen > 0,
    isAnyOffTarget: (_, { tally }: Event<'COUNTED'>) => tally.astray > 0,
  },
  updates: {
    startNextUpgrade: ({ number }, { plan, at }: Event<'BEGIN'>) =>
      initialUpgradeContext(plan, number + 1, at),
    setWave: (_, { offer, to, salt, wave, of }: Event<'OFFER'>) => ({
      wave: { offer, to, salt, wave, of },
      tally: null,
    }),
    setTally: (_, { tally }: Event<'COUNTED'>) => ({ tally }),
    clearTallyAndPause: () => ({ tally: null, hold: null }),
    markPaused: (_, { reason }: Event<'HOLD'>) => ({ hold: reason }),
    markResumed: () => ({ hold: null }),
    stopWaitingForWave: ({ wave }, { at }: Event<'PASS_OVER'>) => ({
      passedOver: { wave: wave?.wave ?? 0, seq: at.seq },
      tally: null,
    }),
    recordAutomaticRollback: ({ wave, by }, { at }: { readonly at: Stamp }) => ({
      back: {
        reason: storedText(at).failureBudgetExceeded(wave?.wave),
        by,
        seq: at.seq,
        isWhole: false,
      },
    }),
    recordRequestedUndo: (_, { reason, by, isWhole, at }: Event<'UNDO'>) => ({
      back: { reason, by, seq: at.seq, isWhole },
    }),
  },
  instructions: {
    spawnPolicyRun,
    stopPolicyRun: context => ({ do: 'stop', address: policyRunOf(context) }),
    sendCountsToPolicy,
    // A plan may wait at its approval gate for days. Promoting it also resumes the upgrade, so the owner need not.
    resumeTimedOut: context =>
      context.hold === TIMED_OUT ? send(policyRunOf(context), { type: 'RESUME' }) : [],
    announce: (
      { offer, number, to, wave, hold, back },
      _,
      { what }: { readonly what: OutputNames['upgrade'] },
    ) => {
      const reason = hold ?? back?.reason
      return emit(`upgrade.${what}`, {
        offer,
        number,
        version: to.version,
        wave: wave?.wave ?? 0,
        ...(reason !== undefined && { reason }),
      })
    },
  },
})

/** Returns whether the owner paused the upgrade. A wave that has only timed out still starts operations. */
export function isPaused({ hold }: Context): boolean {
  return hold !== null && hold !== TIMED_OUT
}

/** Returns whether no deployment in the current wave runs the version, and none remains that could. */
export function isUnproven({ reached, failed, isSpent }: UpgradeCounts): boolean {
  return reached === failed && !isSpent
}

/** Group names contain no slash, so this address cannot collide with a group's policy run. */
export function policyRunOf({ offer, number }: Pick<Context, 'offer' | 'number'>): Address<'policy-run'> {
  return policyRunAddress(`offer/${offer}`, number)
}

function initialUpgradeContext(plan: UpgradePlan, number: number, { wallMs }: Stamp): Context {
  return {
    ...plan,
    number,
    startedAtMs: wallMs,
    wave: null,
    tally: null,
    hold: null,
    passedOver: null,
    back: null,
  }
}

function spawnPolicyRun(context: Context): Instruction {
  const { offer, number, policy, waves } = context
  const input = {
    group: `offer/${offer}`,
    revision: number,
    steers: upgradeAddress(offer),
    options: { ...policy.options, waves: waves.map(({ to }) => to) },
    counts: { ...NO_COUNTS, nodes: waves.reduce((sum, { adds }) => sum + adds, 0) },
  }
  return spawn(policyRunOf(context), input, policy.chart)
}

/** Reports deployments as nodes, which the policy counts. A count of zero makes the policy stop waiting. */
function sendCountsToPolicy(context: Context, { tally }: Event<'COUNTED'>): Instruction {
  const counts = { ...NO_COUNTS, nodes: tally.reached, applied: tally.upgraded, rejected: tally.failed }
  return send(policyRunOf(context), {
    type: 'FACTS',
    counts: tally.isSpent ? { ...NO_COUNTS } : { ...counts, nodes: Math.max(1, tally.reached) },
    offered: { offer: context.wave?.offer ?? 0, counts },
  })
}
